/** Large reads and writes of sockets are steps of the scheduler. */
import type { Socket } from "node:net";
import { scheduler } from "./scheduler.ts";

/** Smaller transfers, such as renewals, wait only for the large ones of their own connection. */
export const largeTransferBytes = 16 * 1024;

/** After a large read, pauses the socket if the slice is used up. */
export function paceReads(socket: Socket): void {
  if (scheduler.admits("receiving")) return;
  socket.pause();
  void scheduler.wait("receiving").then(() => socket.resume());
}
