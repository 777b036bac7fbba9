/**
 * The operations that clients of a benchmark can send.
 */
import type { Load } from "./measure.ts";

/**
 * The operations of a store: writes, linearizable reads, reads that accept an older answer, nine reads for each write,
 * transfers in a machine's `Map` or table, or runs of a workflow. "send" is for protocols whose members send plain messages.
 */
export const operations = ["put", "get", "stale-get", "mixed", "command", "table", "workflow", "send"] as const;
export type Operation = (typeof operations)[number];

export interface ClusterWork extends Load {
  readonly operation: Operation;
  /** The number of keys; one for each client by default. */
  readonly keys: number | undefined;
  /** The number of members that send messages; all by default. */
  readonly senders?: number;
}

/** Sends one command for a client, and resolves with the answer. */
export type Ask = (client: number) => Promise<unknown>;

/** A command that takes long is measured, not abandoned. */
export const patient = { deadlineMs: 60_000 };

/** The functions with which a benchmark uses a cluster. */
export interface Asking {
  readonly ready: () => Promise<unknown>;
  readonly ask: Ask;
}
