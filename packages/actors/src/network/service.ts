/**
 * A service is a module that runs in the thread of a node's roles, so that it reaches them without waking another thread. The service
 * and the main thread call each other over comlink.
 */
import Comlink, { type Remote } from "comlink";
import nodeEndpoint from "comlink/dist/esm/node-adapter.mjs";
import { once } from "node:events";
import { MessageChannel, type MessagePort } from "node:worker_threads";
import type { LocalNode } from "./local-node.ts";

export type { Remote };

/** The export `service` of such a module. It gets the functions of the main thread, and returns its own. */
export type Service<Main, Control> = (local: LocalNode, main: Remote<Main>) => Control;

/** The thread waits for `close` of a service before it ends in an orderly way. */
export interface Closable {
  readonly close?: () => Promise<void>;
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

/** Runs the service of a module in this thread. */
export async function serve(url: string, port: MessagePort, local: LocalNode): Promise<Closable> {
  const { service }: { readonly service: Service<unknown, Closable> } = await import(url);
  const control = service(local, Comlink.wrap(nodeEndpoint(port)));
  Comlink.expose(control, nodeEndpoint(port));
  return control;
}
