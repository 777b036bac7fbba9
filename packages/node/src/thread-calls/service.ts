/** The server for clients of etcd is a service of the state thread. It and the main thread call each other over a port of their own. */
import Comlink, { type Remote } from "comlink";
import nodeEndpoint from "comlink/dist/esm/node-adapter.mjs";
import { once } from "node:events";
import { MessageChannel, type MessagePort } from "node:worker_threads";
import type { LocalNode } from "./local-node.ts";

/** Gets the functions of the main thread, and returns its own. */
export type Service<Main, Control> = (local: LocalNode, main: Remote<Main>) => Control;

/** The thread waits for `close` of a service before it ends in an orderly way. */
export interface Closable {
  readonly close: () => Promise<void>;
}

export interface RunningService<Control> {
  readonly control: Remote<Control>;
  /** Resolves when the thread has ended, or if it does not run. Calls are never answered then. */
  readonly ended: Promise<unknown>;
  readonly close: () => void;
}

/** @param pass passes the port to `serve` in the thread, or closes it */
export async function startService<Control>(
  main: object,
  pass: (port: MessagePort) => Promise<void>,
): Promise<RunningService<Control>> {
  const { port1: port, port2 } = new MessageChannel();
  const ended = once(port, "close");
  // Both ends call and answer over one port. Comlink ignores the messages of the other direction.
  const control = Comlink.wrap<Control>(nodeEndpoint(port));
  Comlink.expose(main, nodeEndpoint(port));
  await pass(port2).catch((failure: unknown) => {
    port.close();
    throw failure;
  });
  return { control, ended, close: () => port.close() };
}

/** Runs a service in this thread. */
export function serve<Main>(service: Service<Main, Closable>, port: MessagePort, local: LocalNode): Closable {
  const control = service(local, Comlink.wrap(nodeEndpoint(port)));
  Comlink.expose(control, nodeEndpoint(port));
  return control;
}
