/** Ends executors during their turns, as a call does that takes too long or too much memory. */
import { invocationKind, type Abort, type Invocation } from "@synod/executor/internal";
import type { Caller, Setting } from "../protocol.ts";
import type { CodeRun } from "./simulated-executor.ts";

/** The probability that a turn with commands or timers is the last one of its executor. */
const chances = [0, 0.01, 0.05];
/** The probability that no call has caused that. The dispatcher then pauses for a second. */
const causelessChance = 0.1;

export class Aborts {
  readonly #setting: Setting;
  readonly #randomness: Setting["randomness"];
  readonly #mayFail: (run: CodeRun) => boolean;
  readonly #chance: number;
  readonly #invocations = new Set<string>();
  #areOver = false;

  /** @param mayFail whether the clients of the run can do without a call */
  constructor(setting: Setting, mayFail: (run: CodeRun) => boolean) {
    this.#setting = setting;
    this.#randomness = setting.randomness.stream("aborts");
    this.#mayFail = mayFail;
    this.#chance = this.#randomness.pick(chances);
  }

  readonly draw = (runs: readonly CodeRun[]): Abort | undefined => {
    const randomness = this.#randomness;
    if (this.#areOver || runs.length === 0 || !randomness.chance(this.#chance)) return undefined;
    const run = randomness.pick(runs);
    const invocation = randomness.chance(causelessChance) ? undefined : run.invocation;
    if (invocation !== undefined && (invocation[0] === invocationKind.begin || !this.#mayFail(run))) return undefined;
    if (invocation !== undefined) this.#invocations.add(String(invocation));
    this.#setting.reached.count("executors-ended");
    return { invocation, reason: "memory", detail: "the simulator has ended it", frames: "" };
  };

  /** A client is told when the faults have ended. So have the aborts then. */
  endingWith<Message>(caller: Caller<Message>): Caller<Message> {
    const finish = caller.finish.bind(caller);
    caller.finish = () => {
      this.#areOver = true;
      finish();
    };
    return caller;
  }

  /** Whether an invocation was blamed for the end of an executor. */
  has(invocation: Invocation): boolean {
    return this.#invocations.has(String(invocation));
  }
}
