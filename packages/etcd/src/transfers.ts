/** Large reads and writes of all connections share a slice of each turn. A thousand of them in one turn would cause an election. */
import type { Socket } from "node:net";
import { StepQueue } from "./step-queue.ts";

/** Smaller transfers, such as renewals, never wait. */
export const largeTransferBytes = 16 * 1024;

export const transfers = new StepQueue(20);

/** After a large read, pauses the socket if the slice is used up. */
export function paceReads(socket: Socket): void {
  if (transfers.admitsAtOnce()) return;
  socket.pause();
  void transfers.wait().then(() => socket.resume());
}
