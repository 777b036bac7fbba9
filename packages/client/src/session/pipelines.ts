/** How many requests and reads a session may have under way, by the times that their answers take. */
import { Pipeline } from "@synod/protocol/internal";
import type { Batch } from "./intake.ts";

/** Above this size of the outstanding requests, more of them would only fill a slow link or the queue of the leader. */
const maxBytes = 256 * 1024;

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
