/**
 * A backup from one node of a cluster, part by part, as fast as its reader takes them.
 */
import { NotPermitted } from "@synod/calls/internal";
import type { Connection } from "../session/connection.ts";
import { readNothing } from "./empty-read.ts";
import { NotAnswered } from "./errors.ts";
import type { Questions } from "./questions.ts";

export interface BackupOptions {
  /** The permission of this client. */
  readonly may: string;
  /** The nodes to ask, in this order. */
  readonly nodes: readonly number[];
  /** Creates a client that the replica of a certain node answers. */
  readonly connect: (learner: number) => Connection;
  readonly questions: Questions;
  /** Fires when the reader has left. */
  readonly signal: AbortSignal;
}

/** A node writes its whole state before it answers. It gives up earlier by itself, after a time that fits the size of its rows. */
const writingMs = 24 * 3_600_000;
const partMs = 30_000;
const cancelMs = 500;

export async function* takeBackup(options: BackupOptions): AsyncGenerator<Uint8Array, void, void> {
  const { may, questions, signal } = options;
  if (may !== "administer") throw new NotPermitted({ may });
  const { node, backup } = await begin(options);
  try {
    for (;;) {
      const part = await questions.ask(node, "backup", { backup }, partMs, signal);
      if (part === null) return;
      if (typeof part !== "string")
        throw new NotAnswered({ message: `node ${node} did not answer with a part of a backup` });
      yield Buffer.from(part, "base64");
    }
  } finally {
    // A node serves only a few backups at a time. If it does not get this, it ends the backup a minute later.
    if (signal.aborted)
      await Promise.allSettled([questions.ask(node, "backup", { backup, isCancelled: true }, cancelMs)]);
  }
}

/** The first node that can provide a backup; if none can, the refusal of the last one. */
async function begin(options: BackupOptions): Promise<{ node: number; backup: unknown }> {
  const { nodes, connect, questions, signal } = options;
  let failure: unknown = new NotAnswered({ message: "no node is known" });
  for (const node of nodes) {
    try {
      const arrivals = questions.arrivalsOf(node);
      await readNothing(connect(node), { signal });
      const backup = await questions.ask(node, "backup", {}, writingMs, signal);
      // A node that was disconnected meanwhile may have restarted, and may not have caught up yet.
      if (questions.arrivalsOf(node) === arrivals) return { node, backup };
      failure = new NotAnswered({ message: `the connection to node ${node} was interrupted: try again` });
    } catch (cause) {
      if (signal.aborted) throw cause;
      // A node without a quorum may be the only one that is cut off.
      failure = cause;
    }
  }
  throw failure;
}
