/**
 * Explains the messages and entries of Cheap Paxos to the checkers. They mean the same as in Multi-Paxos, except that
 * auxiliaries store votes but no log.
 */
import { mayBeLost, nodeOf, roleOf, showAddress, type Address } from "@synod/protocol/internal";
import type * as multi from "@synod/protocol/multi";
import type { IdleAuxiliaries } from "../../check/idle-auxiliaries.ts";
import { MultiWatcher, type MultiWatcherOptions } from "../multi/watcher.ts";

export interface CheapWatcherOptions extends MultiWatcherOptions {
  readonly auxiliaries: readonly number[];
  readonly idle: IdleAuxiliaries;
}

export class CheapWatcher extends MultiWatcher {
  readonly #options: CheapWatcherOptions;
  #mains: readonly number[];
  /** For each node, the slot up to which its acceptor knows that all slots are chosen, even after a restart. */
  readonly #lasting = new Map<number, number>();

  constructor(options: CheapWatcherOptions) {
    super(options);
    this.#options = options;
    this.#mains = options.checkers.consensus.members.mains;
  }

  override sent(from: Address, to: Address, message: multi.Message): void {
    super.sent(from, to, message);
    const { auxiliaries, idle, reached } = this.#options;
    idle.sent(from, to, message);
    if (message.kind === "Accepted" && auxiliaries.includes(nodeOf(from)) && roleOf(to) === "proposer") {
      reached.count("auxiliary-votes");
    }
  }

  override durable(address: Address, entry: multi.Entry): void {
    const { auxiliaries, checkers } = this.#options;
    const node = nodeOf(address);
    if (roleOf(address) === "acceptor" && auxiliaries.includes(node) && entry.kind === "Trim") {
      // An auxiliary stores no log for learners. The slots that it forgets are chosen, and all mains have them.
      checkers.consensus.claims(showAddress(address), entry.slot);
      checkers.consensus.durableTrim(node, entry.slot);
      return checkers.copies.trims(node, entry.slot);
    }
    super.durable(address, entry);
    if (roleOf(address) === "acceptor" && entry.kind === "Prepare") {
      this.#lasting.set(node, Math.max(entry.from - 1, this.#lasting.get(node) ?? 0));
    }
    this.#countMains();
  }

  /**
   * Whether a main may be lost now: all others certainly know the values that were chosen before they became members,
   * and a quorum remains.
   */
  mayLoseMain(): boolean {
    const { membership, from } = this.#options.checkers.consensus.newest;
    const { mains, absent, quorums } = membership;
    if (mains.length <= 1 || absent.length > 0 || mayBeLost(quorums) === 0) return false;
    return mains.every((node) => (this.#lasting.get(node) ?? 0) >= from - 1);
  }

  #countMains(): void {
    const { checkers, reached } = this.#options;
    const { mains } = checkers.consensus.members;
    if (mains === this.#mains) return;
    if (mains.length < this.#mains.length) reached.count("mains-removed");
    if (mains.length > this.#mains.length) reached.count("mains-returned");
    this.#mains = mains;
  }
}
