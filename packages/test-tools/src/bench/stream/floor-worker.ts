/**
 * A thread of the stream's floor: passes the positions of new messages from its sender to all other threads, and all
 * positions to its reader.
 */
import { MessagePortTransport } from "@synod/transports/message-port";
import { setImmediate } from "node:timers";
import { parentPort, workerData } from "node:worker_threads";
import { outside, type StreamFloorSettings } from "./floor.ts";

const { paths }: StreamFloorSettings = workerData;
const transport = new MessagePortTransport();
for (const [endpoint, end] of paths) transport.connect(endpoint, end);
transport.receive((frame, from) => {
  if (from === outside) for (const [to] of paths) transport.send(to, new Uint8Array(frame));
  else transport.send(outside, new Uint8Array(frame));
});

/**
 * Like a member, the thread waits on shared memory, where waking it is fast, and regularly returns to its event loop.
 */
const restMs = 10;
function beat(): void {
  while (transport.rest(restMs));
  setImmediate(beat);
}

parentPort?.postMessage("ready");
beat();
