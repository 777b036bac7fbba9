/** How a worker thread talks to the thread that has started it. Calls in both directions share one port. */
import Comlink, { type Remote } from "comlink";
import nodeEndpoint from "comlink/dist/esm/node-adapter.mjs";
import { parentPort, type MessagePort } from "node:worker_threads";
import type { NodeMessage, WorkerMessage } from "./control.ts";
import { keepCausesInCalls } from "./thrown-errors.ts";

function port(): MessagePort {
  if (parentPort === null) throw new Error("this module runs only as a worker thread");
  return parentPort;
}

/** The functions of the parent. Its calls wait in the port until this or `obeyParent` is called, so call both in one turn. */
export function callsToParent<Calls>(): Remote<Calls> {
  return Comlink.wrap<Calls>(nodeEndpoint(port()));
}

export function obeyParent<Control>(control: Control): void {
  keepCausesInCalls();
  Comlink.expose(control, nodeEndpoint(port()));
}

export function notifyParent(node: number, message: WorkerMessage): void {
  port().postMessage({ node, message } satisfies NodeMessage);
}
