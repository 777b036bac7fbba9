/** For unit tests: an executor that is always in charge, in the caller's thread. Each of its batches is chosen at once. */
import type { BuiltInMachine, MachineDefinition, Need } from "@synod/machines/internal";
import { ByteReader, ByteWriter } from "@synod/wire";
import { Executor } from "./executor.ts";
import { encodeClaim, encodePart, Journals } from "./journal/journals.ts";
import type { ExecutorHost, Turn, TurnResult } from "./turn.ts";

type Clocks = Pick<ExecutorHost, "wallClock" | "nowMs">;

export interface TestTurn extends TurnResult {
  /** One for each request that it has taken. */
  readonly replies: readonly Uint8Array[];
}

export class TestNode<BuiltInFigures extends object = object> {
  readonly journals = new Journals();
  readonly #builtIn: readonly BuiltInMachine<BuiltInFigures>[];
  readonly #clocks: Clocks;
  readonly #quotaBytes: number;
  #executor: Executor<BuiltInFigures>;
  #isFresh = true;
  /** There is no other node that could have this code. */
  readonly #unmet: Need[] = [];

  constructor(
    builtIn: readonly BuiltInMachine<BuiltInFigures>[],
    machines: readonly MachineDefinition[],
    clocks: Clocks,
    quotaBytes: number,
  ) {
    this.#builtIn = builtIn;
    this.#clocks = clocks;
    this.#quotaBytes = quotaBytes;
    this.#executor = this.#takeCharge(machines);
  }

  get executor(): Executor<BuiltInFigures> {
    return this.#executor;
  }

  /** The next executor has only what the journals have. */
  restart(machines: readonly MachineDefinition[]): void {
    this.#executor = this.#takeCharge(machines);
    this.#isFresh = true;
  }

  turn({ requests, reads, aborts = [] }: Pick<Turn, "requests" | "reads"> & Partial<Pick<Turn, "aborts">>): TestTurn {
    const journals = this.journals;
    const isFresh = this.#isFresh;
    const { epoch } = journals;
    const feed = { isFresh, feed: isFresh ? journals.items : [], isFed: true };
    const terms = { epoch, quotaBytes: this.#quotaBytes, unmet: this.#unmet, aborts };
    const result = this.#executor.turn({ ...feed, ...terms, requests, reads });
    const { batch: bytes, lacks } = result;
    this.#isFresh = false;
    this.#unmet.push(...lacks);
    const part = { epoch, number: journals.parts + 1, isLast: true, bytes };
    if (bytes.length > 0) this.#apply((command) => encodePart(command, part));
    const replies = journals.takeReplies().map(({ reply }) => reply);
    return { ...result, replies, wakeInMs: lacks.length > 0 ? 0 : result.wakeInMs };
  }

  #takeCharge(machines: readonly MachineDefinition[]): Executor<BuiltInFigures> {
    this.#apply((command) => encodeClaim(command, this.journals.epoch, 1));
    return new Executor(this.#builtIn, machines, {
      ...this.#clocks,
      random: Math.random,
      heapBytes: Infinity,
      enter: () => undefined,
    });
  }

  #apply(write: (command: ByteWriter) => void): void {
    const command = new ByteWriter();
    write(command);
    this.journals.apply(new ByteReader(command.view()));
  }
}
