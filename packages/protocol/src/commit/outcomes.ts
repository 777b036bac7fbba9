/**
 * The outcomes of transactions.
 *
 * A node that can answer questions about a transaction keeps its outcome until every participant has it on stable
 * storage. Otherwise, a participant might stay in doubt for ever. When the limit for such outcomes is reached, no new
 * transaction may begin. Of all other outcomes, the latest are kept for late questions and repeated messages. Of older
 * transactions, only the fact that they have ended is known.
 */
import { ballotOwner } from "../ballot.ts";
import type { Decision, Forgotten, Outcome, OutcomeRow, Share, TransactionId } from "./messages.ts";

/** An outcome that some participants may not have. */
interface Owed {
  readonly committed: boolean;
  readonly participants: readonly Share[];
  /** The nodes whose participants have not confirmed that they have the outcome. */
  readonly waiting: Set<number>;
}

export class Outcomes {
  readonly #coordinators: number;
  readonly #most: number;
  /** Outcomes that some participants may lack, and all others. Both are in the order in which they arrived. */
  readonly #owed = new Map<TransactionId, Owed>();
  readonly #committed = new Map<TransactionId, boolean>();
  /** Stays in front of the oldest key of `#committed`. A new iterator would first pass thousands of deleted entries. */
  readonly #oldest = this.#committed.keys();
  /** The highest transaction number of each coordinator whose outcome is forgotten, by coordinator. */
  readonly #forgotten = new Map<number, TransactionId>();

  /** @param most the number of outcomes that are remembered */
  constructor(coordinators: number, most: number) {
    this.#coordinators = coordinators;
    this.#most = most;
  }

  get count(): number {
    return this.#owed.size + this.#committed.size;
  }

  /** The number of outcomes that some participants may lack. */
  get owed(): number {
    return this.#owed.size;
  }

  /** Whether no outcome can be forgotten. Then this node must not take part in new transactions. */
  get isFull(): boolean {
    return this.#owed.size >= this.#most;
  }

  /** The outcome; undefined when this node does not know it or has forgotten it. */
  get(transaction: TransactionId): boolean | undefined {
    return this.#owed.get(transaction)?.committed ?? this.#committed.get(transaction);
  }

  /** Whether the outcome of an unknown transaction may have been forgotten. Such a transaction must not begin again. */
  isForgotten(transaction: TransactionId): boolean {
    if (this.get(transaction) !== undefined) return false;
    return transaction <= (this.#forgotten.get(ballotOwner(transaction, this.#coordinators)) ?? 0);
  }

  /**
   * Stores the first outcome of a transaction. Returns false when there already is another one.
   *
   * @param participants those that must have the outcome before it may be forgotten
   */
  add(transaction: TransactionId, committed: boolean, participants: readonly Share[] = []): boolean {
    const known = this.get(transaction);
    if (known !== undefined) return known === committed;
    if (participants.length === 0) this.#committed.set(transaction, committed);
    else {
      const waiting = new Set(participants.map(({ node }) => node));
      this.#owed.set(transaction, { committed, participants, waiting });
    }
    this.#makeRoom();
    return true;
  }

  /**
   * The participant of a node has an outcome on stable storage, and will never ask for it.
   *
   * @returns the outcome if all participants have it now
   */
  settled(node: number, transaction: TransactionId): boolean | undefined {
    const owed = this.#owed.get(transaction);
    if (owed === undefined) return undefined;
    owed.waiting.delete(node);
    if (owed.waiting.size > 0) return undefined;
    this.#settle(transaction, owed.committed);
    return owed.committed;
  }

  /** The oldest outcomes that the participant of a node may lack, at most `most` of them. */
  owedTo(node: number, most: number): readonly OutcomeRow[] {
    const rows: OutcomeRow[] = [];
    for (const [transaction, { committed, waiting }] of this.#owed) {
      if (rows.length >= most) break;
      if (waiting.has(node)) rows.push({ transaction, committed });
    }
    return rows;
  }

  /** Unknown transactions up to this one must not begin any more. */
  forget(transaction: TransactionId): void {
    this.#forget(ballotOwner(transaction, this.#coordinators), transaction);
  }

  restore(entry: Decision | Outcome | Forgotten): void {
    if (entry.kind === "Forgotten") this.#forget(entry.coordinator, entry.through);
    else if (entry.kind === "Outcome") this.add(entry.transaction, entry.committed, entry.participants);
    // All participants have this outcome now.
    else if (this.#owed.has(entry.transaction)) this.#settle(entry.transaction, entry.committed);
    else this.add(entry.transaction, entry.committed);
  }

  entries(): readonly (Decision | Outcome | Forgotten)[] {
    return [
      ...[...this.#forgotten].map(([coordinator, through]) => ({ kind: "Forgotten", coordinator, through }) as const),
      ...[...this.#committed].map(
        ([transaction, committed]) => ({ kind: "Decision", transaction, committed }) as const,
      ),
      ...[...this.#owed].map(
        ([transaction, { committed, participants }]) =>
          ({ kind: "Outcome", transaction, committed, participants }) as const,
      ),
    ];
  }

  #settle(transaction: TransactionId, committed: boolean): void {
    this.#owed.delete(transaction);
    this.#committed.set(transaction, committed);
    this.#makeRoom();
  }

  #makeRoom(): void {
    // An iterator that has reached the end sees no later entries.
    while (this.count > this.#most && this.#committed.size > 0) {
      const { value: oldest = 0 } = this.#oldest.next();
      this.#committed.delete(oldest);
      this.forget(oldest);
    }
  }

  #forget(coordinator: number, through: TransactionId): void {
    this.#forgotten.set(coordinator, Math.max(through, this.#forgotten.get(coordinator) ?? 0));
  }
}
