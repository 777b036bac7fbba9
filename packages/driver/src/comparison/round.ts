/** One comparison: the digests that the replicas have reported for a slot, and what follows from them for this replica. */

export type Verdict =
  | { readonly kind: "agrees" }
  /** A majority has another state. These other nodes have it. */
  | { readonly kind: "differs"; readonly why: string; readonly sources: readonly number[] }
  /** The digests differ, and no majority of them is equal yet. */
  | { readonly kind: "undecided"; readonly why: string };

const cause =
  "memory is faulty, or code that replicas run was changed or is not deterministic: a state machine in place of the store, or a machine in the log of an earlier release";

export function whyWaitingFor(trustedNode: number): string {
  return `SYNOD_TRUST_NODE is ${trustedNode}, and this node waits for that node's checksum; start that node with the same variable, or trust another one if it cannot catch up`;
}

export class Round {
  readonly slot: number;
  readonly #node: number;
  readonly #voters: readonly number[];
  readonly #trustedNode: number | undefined;
  /** The first digest of each node in the log. After a restart, the one of this node is from the earlier process. */
  readonly reports = new Map<number, number>();
  /** Whether an earlier release has asked for it, so that the digests are of snapshots in its form. */
  isEarlier = false;
  /** What this process has computed. */
  own: number | undefined;
  /** How many migrations the machine had run when its digest began. */
  migrations = 0;
  /** When this process last sent its report; undefined if it has not. */
  sentAt: number | undefined;

  /** @param trustedNode the node whose digest counts as that of the majority */
  constructor(slot: number, node: number, voters: readonly number[], trustedNode?: number) {
    this.slot = slot;
    this.#node = node;
    this.#voters = voters;
    this.#trustedNode = trustedNode;
  }

  /** Whether any replica has reported another state than this process has. */
  get isDisputed(): boolean {
    return [...this.reports.values()].some((digest) => digest !== this.own);
  }

  /** Whether an earlier process of this node has reported a digest, and this one has none yet. */
  get awaitsReplay(): boolean {
    return this.own === undefined && this.reports.has(this.#node);
  }

  /** Undefined while too little is known. */
  get verdict(): Verdict | undefined {
    const { own } = this;
    if (own === undefined) return undefined;
    const trusted = this.#trustedNode;
    if (trusted !== undefined && !this.#voters.includes(trusted)) {
      const nodes = this.#voters.join(", ");
      return { kind: "undecided", why: `SYNOD_TRUST_NODE is ${trusted}, but the nodes with a replica are ${nodes}` };
    }
    const votes = [...new Map([[this.#node, own], ...this.reports])].filter(([node]) => this.#voters.includes(node));
    const sharing = (digest: number): typeof votes => votes.filter(([, vote]) => vote === digest);
    const decides = (same: typeof votes): boolean =>
      trusted === undefined ? 2 * same.length > this.#voters.length : same.some(([node]) => node === trusted);
    const majority = votes.map(([, digest]) => sharing(digest)).find(decides);
    const others = (majority ?? votes).filter(([, digest]) => digest !== own);
    if (others.length === 0) return majority && { kind: "agrees" };
    if (majority === undefined && trusted !== undefined) return { kind: "undecided", why: whyWaitingFor(trusted) };
    const place = `after slot ${this.slot}, node ${this.#node} has another state than`;
    const nodes = others.map(([node]) => node);
    if (majority === undefined) {
      const whom = nodes.map((node) => (node === this.#node ? "its own earlier process" : `node ${node}`));
      return { kind: "undecided", why: `${place} ${whom.join(" and ")}, and no majority is equal; probably ${cause}` };
    }
    const right = trusted === undefined ? "the majority" : `the trusted node ${trusted}`;
    const whom = nodes.includes(this.#node) && this.sentAt === undefined ? "it had before its restart" : right;
    return {
      kind: "differs",
      why: `${place} ${whom}; probably ${cause}`,
      sources: nodes.filter((node) => node !== this.#node),
    };
  }
}
