/**
 * A thread that owns a row, and writes it by a transport that may have a flaw.
 */
import { MessagePortTransport, type PathEnd } from "@synod/transports/message-port";
import { writeRows, type Rows } from "@synod/transports/compliance";
import type { Transport } from "@synod/transports";
import { setImmediate } from "node:timers/promises";
import { workerData } from "node:worker_threads";

/** Writes one row behind the next one, one whose halves differ, or only half of one. */
export type RowFlaw = "late" | "half" | "short";

export interface OwnerSettings {
  readonly path: PathEnd;
  readonly rows: Rows;
  readonly flaw: RowFlaw | undefined;
}

const { path, rows, flaw }: OwnerSettings = workerData;
const reader = 1;
/** The flaw shows once, in the midst of the others. */
const flawedFrame = 1000;

const transport = new MessagePortTransport();
transport.connect(reader, path);

let sent = 0;
let held: Uint8Array<ArrayBuffer> | undefined;
const flawed: Pick<Transport, "send"> = {
  send(to, frame) {
    sent += 1;
    if (sent === flawedFrame && flaw === "half") frame.fill(1, frame.length / 2);
    if (sent === flawedFrame && flaw === "short") return transport.send(to, frame.slice(0, frame.length / 2));
    if (sent === flawedFrame && flaw === "late") {
      held = frame;
      return true;
    }
    const isTaken = transport.send(to, frame);
    if (held !== undefined && isTaken) transport.send(to, held);
    held = undefined;
    return isTaken;
  },
};
await writeRows(flaw === undefined ? transport : flawed, reader, rows, () => setImmediate());
