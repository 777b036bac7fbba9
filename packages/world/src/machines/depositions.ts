/** Lets a leader lose its place in the middle of its executor's turn. Usual turns are too short for an election. */
import type { DispatcherOptions, ExecutorLink, TurnResult } from "@synod/executor/internal";
import { microsecondsPerMillisecond as ms } from "../base/clock.ts";
import type { Fault } from "../faults/fault.ts";
import type { Setting } from "../protocol.ts";

/** The probability that a run has such a turn. */
const chance = 0.6;
/** The turn ends after this long, if its node still leads. */
const maxTurnMs = 1000;
/** If no fault has deposed it by then, the leader hands over, as a stuck one does. */
const handoverMs = 300;
/** Turns with answers are rare, and show most mistakes. Others are chosen with this probability. */
const withoutAnswersChance = 0.1;
const pollMs = 10;
/** How long the turn goes on after its node has heard of another leader. */
const lateMs = [0, 0, 30, 600];

export class Depositions {
  readonly #setting: Setting;
  readonly #randomness: Setting["randomness"];
  /** One turn with writes after this time is slow. */
  #slowAt: number;

  constructor(setting: Setting) {
    this.#setting = setting;
    this.#randomness = setting.randomness.stream("depositions");
    this.#slowAt = this.#randomness.chance(chance) ? this.#randomness.integer(0, 1000) * ms : Infinity;
  }

  /** The leader is cut off until another is elected. That one is cut off too, so that the first may lead again. */
  faults(): readonly Omit<Fault, "index">[] {
    if (this.#slowAt === Infinity) return [];
    const cut = {
      name: "partition",
      at: 0,
      microseconds: maxTurnMs * ms,
      nodes: [],
      amount: 0,
      until: "leader-changes",
    };
    return [
      { ...cut, trigger: { reached: "turns-slow", after: this.#randomness.pick([1, 50 * ms]), part: "leader" } },
      { ...cut, trigger: { reached: "turns-deposed", after: this.#randomness.integer(1, 300) * ms, part: "leader" } },
    ];
  }

  /** The same executor, with the slow turn. */
  slowed({ executor, leader, members, node, after, send }: DispatcherOptions): ExecutorLink {
    const { reached } = this.#setting;
    const handOver = (): void => {
      const others = members().flatMap((facts) =>
        facts === undefined || facts["node"] === node ? [] : Number(facts["node"]),
      );
      if (others.length > 0) send({ kind: "Transfer", sequence: 1, node: this.#randomness.pick(others) });
    };
    const endOnceDeposed = (end: () => void, spentMs: number): void => {
      if (spentMs >= maxTurnMs) return end();
      if (leader() === node) {
        if (spentMs === handoverMs) handOver();
        return after(pollMs, () => endOnceDeposed(end, spentMs + pollMs));
      }
      reached.count("turns-deposed");
      after(this.#randomness.pick(lateMs), end);
    };
    return {
      get code() {
        return executor.code;
      },
      run: (turn, done) =>
        executor.run(turn, (outcome) => {
          if ("reason" in outcome || !this.#isSlow(outcome)) return done(outcome);
          this.#slowAt = Infinity;
          reached.count("turns-slow");
          endOnceDeposed(() => done(outcome), 0);
        }),
    };
  }

  #isSlow({ batch, answers }: TurnResult): boolean {
    if (batch.length === 0 || this.#setting.now() < this.#slowAt) return false;
    return answers.length > 0 || this.#randomness.chance(withoutAnswersChance);
  }
}
