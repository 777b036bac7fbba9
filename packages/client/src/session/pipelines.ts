/** How many requests and reads a session may have under way, by the times that their answers take. */
import type { Access } from "@synod/protocol";
import { Pipeline } from "@synod/protocol/internal";
import type { Batch } from "./intake.ts";

/** Hundreds of sessions share the leader's queue. If it refuses a request, all later ones of that session must be sent again. */
const maxBytes = 32 * 1024;

export class Pipelines {
  readonly requests = new Pipeline();
  readonly reads = new Pipeline();

  /** Whether a further request may join the outstanding ones. */
  hasRoomBeside(outstanding: ReadonlyMap<number, Batch>): boolean {
    if (outstanding.size >= this.requests.depth) return false;
    let sizeBytes = 0;
    for (const { bytes } of outstanding.values()) sizeBytes += bytes.length;
    return sizeBytes < maxBytes;
  }
}

/**
 * Requests, and reads, of one client that may be outstanding at once. With more requests, each would contain fewer calls, and each
 * request costs every node a message and a sync. The session allows more only if the round trip is long.
 */
const mostUnderWay = 2;

/** How a client uses a protocol whose nodes are in other processes. */
export function overNetwork(access: Access): Access {
  return {
    ...access,
    requestsUnderWay: Math.min(access.requestsUnderWay, mostUnderWay),
    readsUnderWay: mostUnderWay,
    isPipelined: access.reads === "confirmed",
  };
}
