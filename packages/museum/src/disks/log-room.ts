/**
 * Bugs of a node whose disk is full.
 */
import { FileLog, type StorageError } from "@synod/storage";
import type { Exhibit } from "../exhibit.ts";
import { multiWith } from "../parts/multi.ts";

const voteWithoutRoom: Exhibit = {
  name: "vote-without-room",
  title: "An acceptor with a full disk continues to vote, and keeps these votes in memory",
  story:
    "A full disk is temporary, so why should the acceptor stop? RaftKeeper's log ignored that an entry could not be " +
    "appended, and the replica continued without the entry. A node with a full disk can still answer reads from the " +
    "state that it has applied. But a vote is a promise to remember, and a vote without space on disk must not be " +
    "sent. The proposer must get no answer until there is space and the acceptor has restarted from its disk.",
  source: "JDRaftKeeper/RaftKeeper issue 287 (2024); Lamport, Paxos Made Simple, §2.5",
  simulation: multiWith({ log: (folder, owner, files) => new ForgivingLog(folder, owner, files) }),
};

/** A log that pretends to have written every record after the disk is full. */
class ForgivingLog extends FileLog {
  #isFull = false;

  override appendParts(parts: readonly Uint8Array[], position: number): void {
    this.#forgive(() => super.appendParts(parts, position));
  }

  override sync(done: (failure?: StorageError) => void): void {
    if (this.#isFull) return done();
    super.sync((failure) => {
      this.#isFull ||= failure?.reason === "full";
      done(this.#isFull ? undefined : failure);
    });
  }

  override rotate(checkpoint: readonly Uint8Array[]): void {
    this.#forgive(() => super.rotate(checkpoint));
  }

  override trim(position: number): void {
    this.#forgive(() => super.trim(position));
  }

  #forgive(work: () => void): void {
    if (this.#isFull) return;
    try {
      work();
    } catch (failure) {
      if (!(failure instanceof Error && "reason" in failure && failure.reason === "full")) throw failure;
      this.#isFull = true;
    }
  }
}

export const logRoomExhibits: readonly Exhibit[] = [voteWithoutRoom];
