/**
 * Stands in for a cluster: roles behind one message port. The test decides about their answers.
 */
import type { Time } from "@synod/calls/internal";
import { Host } from "@synod/driver";
import type { Address, Layout } from "@synod/protocol";
import { MessagePortTransport, newPath } from "@synod/transports/message-port";
import { newCodec } from "@synod/wire";
import { setImmediate } from "node:timers";
import type { AttachedClient, ClientPlace } from "../src/internal.ts";
import { heldTime } from "./client-time.ts";

export interface ScriptedOptions<Message> {
  readonly layout: readonly Layout[];
  /** The addresses of the roles. */
  readonly addresses: readonly Address[];
  /** Called for each message to a role, which may answer. */
  readonly take: (to: Address, message: Message, answer: (message: Message) => void) => void;
  /** By default, time passes only while a test waits for an answer. */
  readonly time?: Time;
}

/** Creates, connects and starts a client. Also returns a function that ends the roles. */
export function scriptedNodes<Message extends { readonly kind: string }, Client extends AttachedClient>(
  { layout, addresses, take, time = heldTime }: ScriptedOptions<Message>,
  newClient: (options: ClientPlace) => Client,
): { readonly client: Client; readonly close: () => void } {
  const transport = new MessagePortTransport();
  const close = (): void => transport.close();
  const host = new Host<Message>({
    transport,
    codec: newCodec<Message>(layout),
    group: 0,
    checksum: false,
    route: (address) => address,
    later: (turn) => void setImmediate(turn),
  });
  for (const own of addresses) {
    host.attach(own, {
      busy: false,
      turn: () => undefined,
      tick: () => undefined,
      post: (from, message) => take(own, message, (answer) => host.send(own, from, answer)),
    });
  }
  const [endpoint = 0] = addresses;
  const client = newClient({ client: 1, layout, route: () => endpoint, time, closed: () => undefined });
  const [here, there] = newPath();
  transport.connect(client.endpoint, there);
  client.connect(endpoint, here);
  client.start();
  return { client, close };
}
