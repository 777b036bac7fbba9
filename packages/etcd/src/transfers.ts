/** Large reads and writes of all connections share a slice of each turn. A thousand of them in one turn would cause an election. */
import type { Socket } from "node:net";
import { StepQueue } from "./step-queue.ts";

/** Smaller transfers, such as renewals, wait only for the large ones of their own connection. */
export const largeTransferBytes = 16 * 1024;

/** In one queue, each part of a request would wait for the events of all watches. */
export const largeReads = new StepQueue(20);
export const largeWrites = new StepQueue(20);

/** After a large read, pauses the socket if the slice is used up. */
export function paceReads(socket: Socket): void {
  if (largeReads.admitsAtOnce()) return;
  socket.pause();
  void largeReads.wait().then(() => socket.resume());
}
