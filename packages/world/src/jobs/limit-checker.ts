/**
 * Draws limits for jobs, runs and steps, and checks them from when that work begins and ends. It never looks into the machine. A permit
 * that leaks, or work that starves, shows as a lack of progress after the faults.
 */
import type { FlowOptions } from "@synod/machines/internal";
import type { Randomness } from "../base/randomness.ts";
import type { Setting } from "../protocol.ts";

interface Work {
  readonly name: string;
  readonly flow: FlowOptions;
  readonly beganAt: number;
  readonly isUnderWay: () => boolean;
}

export class LimitChecker {
  readonly #setting: Setting;
  readonly #skewMs: number;
  readonly #randomness: Randomness;
  /** The probability of each option. */
  readonly #chance: number;
  readonly #max: number;
  readonly #work: Work[] = [];

  /** @param skewMs the largest difference between the clocks of two nodes */
  constructor(setting: Setting, skewMs: number) {
    this.#setting = setting;
    this.#skewMs = skewMs;
    this.#randomness = setting.randomness.stream("limits");
    this.#chance = this.#randomness.pick([0, 0.2, 0.6]);
    this.#max = this.#randomness.integer(1, 2);
  }

  /** There are few keys, so that they collide. @param kind begins the keys */
  draw(kind: string): FlowOptions {
    const randomness = this.#randomness;
    const limit = (): { key: string; max: number } => {
      const max = this.#max + Number(randomness.chance(0.25));
      return { key: `${kind}-${max}`, max };
    };
    return {
      ...(randomness.chance(this.#chance) && { concurrency: limit() }),
      ...(randomness.chance(this.#chance) && { rate: { ...limit(), perMs: kind === "step" ? 100 : 300 } }),
      ...(randomness.chance(this.#chance) && { priority: randomness.integer(-1, 1) }),
    };
  }

  begins(work: Work): void {
    const { concurrency, rate } = work.flow;
    this.#work.push(work);
    this.#check(work, "concurrency", concurrency, (other) => other.isUnderWay());
    // One node may count a beginning, and another one, whose clock is ahead, may give the permit back.
    this.#check(work, "rate", rate, (other) => work.beganAt - other.beganAt < (rate?.perMs ?? 0) - this.#skewMs);
  }

  #check(
    work: Work,
    kind: "concurrency" | "rate",
    limit: FlowOptions["concurrency"],
    counts: (other: Work) => boolean,
  ): void {
    if (limit === undefined) return;
    const { report, reached } = this.#setting;
    const names = this.#work
      .filter((each) => each.flow[kind]?.key === limit.key && counts(each))
      .map(({ name }) => name);
    if (names.length === limit.max) reached.count(`${kind}-used-up`);
    if (names.length > limit.max)
      report("limits", `${work.name} begins, and exceeds a ${kind} of ${limit.max}: ${names.join(", ")}`);
  }
}
