/** One comparison: the digests that the replicas have reported for a slot, and what follows from them for this replica. */

export interface Report {
  readonly digest: number;
  /** A checksum of the replica's code. */
  readonly fingerprint: number;
}

export type Verdict =
  | { readonly kind: "agrees" }
  /** A majority has another state. These other nodes have it. */
  | { readonly kind: "differs"; readonly why: string; readonly sources: readonly number[] }
  /** The digests differ, and no majority of them is equal yet. */
  | { readonly kind: "undecided"; readonly why: string };

export class Round {
  readonly slot: number;
  readonly #node: number;
  readonly #voters: readonly number[];
  /** The first report of each node in the log. After a restart, the one of this node is from the earlier process. */
  readonly reports = new Map<number, Report>();
  /** What this process has computed. */
  own: Report | undefined;
  /** When this process last sent its report; undefined if it has not. */
  sentAt: number | undefined;

  constructor(slot: number, node: number, voters: readonly number[]) {
    this.slot = slot;
    this.#node = node;
    this.#voters = voters;
  }

  /** Undefined while too little is known. */
  get verdict(): Verdict | undefined {
    const { own } = this;
    if (own === undefined) return undefined;
    const votes = [...new Map([[this.#node, own], ...this.reports])].filter(([node]) => this.#voters.includes(node));
    const sharing = (digest: number): typeof votes => votes.filter(([, vote]) => vote.digest === digest);
    const majority = votes
      .map(([, { digest }]) => sharing(digest))
      .find((same) => 2 * same.length > this.#voters.length);
    const others = (majority ?? votes).filter(([, { digest }]) => digest !== own.digest);
    if (others.length === 0) return majority && { kind: "agrees" };
    const cause = others.some(([, { fingerprint }]) => fingerprint !== own.fingerprint)
      ? "the code of a machine was changed without a new version: restore it, and make the change in a new version"
      : "a command is not deterministic, as with Date.now() or Math.random(), code that it calls was changed, or memory is faulty";
    const place = `after slot ${this.slot}, node ${this.#node} has another state than`;
    const nodes = others.map(([node]) => node);
    if (majority === undefined) {
      return {
        kind: "undecided",
        why: `${place} node ${nodes.join(" and ")}, and no majority is equal; probably ${cause}`,
      };
    }
    const whom = nodes.includes(this.#node) && this.sentAt === undefined ? "it had before its restart" : "the majority";
    return {
      kind: "differs",
      why: `${place} ${whom}; probably ${cause}`,
      sources: nodes.filter((node) => node !== this.#node),
    };
  }
}
