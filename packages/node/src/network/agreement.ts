/**
 * Compares the commands that the nodes have applied. Each node regularly sends the others a digest of them. If two
 * nodes differ, the one that does not agree with a majority of the members stops, and must be replaced.
 */
import type { AppliedBlock, AppliedValues } from "@synod/driver/internal";

/**
 * The result for another node: it has applied the same commands, or different ones in these slots. `rounds` counts how
 * long the difference has been known.
 */
type Verdict = "same" | { readonly slots: string; readonly rounds: number };

export interface Round {
  /** The digests of this node, for the others. */
  readonly blocks: readonly AppliedBlock[];
  /** The members that have applied different commands, and the slots of each difference that is new. */
  readonly different: readonly number[];
  readonly news: readonly (readonly [node: number, slots: string])[];
  /** The reason why this node must stop; undefined when it may continue. */
  readonly mustStop: string | undefined;
}

/** After this many rounds, every connected node has reported, so it is clear whether a majority agrees. */
const patienceRounds = 2;
/** The largest number of blocks that a report may contain. */
const mostBlocks = 64;

export class Agreement {
  readonly #applied: AppliedValues;
  readonly #verdicts = new Map<number, Verdict>();

  constructor(applied: AppliedValues) {
    this.#applied = applied;
  }

  /** @param reports what the other nodes have sent since the previous round */
  endRound(members: readonly number[], reports: ReadonlyMap<number, unknown>): Round {
    const news = [...reports].flatMap(([node, said]) => {
      const slots = this.#compare(node, said);
      return slots === undefined ? [] : [[node, slots] as const];
    });
    const different = members.filter((node) => typeof this.#verdicts.get(node) === "object");
    return { blocks: this.#applied.blocks, different, news, mustStop: this.#whyStop(members) };
  }

  /** @returns the slots in which the other node differs, if the difference is new */
  #compare(node: number, said: unknown): string | undefined {
    const before = this.#verdicts.get(node);
    // Two states that differ once never become equal again.
    if (!Array.isArray(said) || (before !== undefined && before !== "same")) return undefined;
    const blocks = said.slice(0, mostBlocks).filter(isBlock);
    const different = blocks.find((block) => this.#applied.equals(block) === false);
    if (different !== undefined) {
      const slots = `slots ${different[0]} to ${different[1]}`;
      this.#verdicts.set(node, { slots, rounds: 0 });
      return slots;
    }
    if (blocks.some((block) => this.#applied.equals(block) === true)) this.#verdicts.set(node, "same");
    return undefined;
  }

  #whyStop(members: readonly number[]): string | undefined {
    const verdicts = [...this.#verdicts].filter(([node]) => members.includes(node));
    const same = 1 + verdicts.filter(([, verdict]) => verdict === "same").length;
    for (const [node, verdict] of verdicts) {
      if (verdict === "same") continue;
      const rounds = verdict.rounds + 1;
      this.#verdicts.set(node, { ...verdict, rounds });
      if (rounds < patienceRounds || 2 * same > members.length) continue;
      return `node ${node} has applied other commands in ${verdict.slots}, and no majority is known to agree with this node`;
    }
    return undefined;
  }
}

function isBlock(said: unknown): said is AppliedBlock {
  return Array.isArray(said) && said.length === 3 && said.every(Number.isSafeInteger);
}
