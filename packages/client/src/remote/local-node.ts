/** Connects clients to a node whose roles run in their own thread. Messages between them are passed as objects. */
import type { Host, HostedActor } from "@synod/driver";
import { nodeOf } from "@synod/protocol";
import type { MessagePort } from "node:worker_threads";
import type { ClientHost } from "../base/client-base.ts";
import type { LocalReplica } from "../session/connection.ts";

type Message = { readonly kind: string };

export interface LocalNode {
  readonly node: number;
  /** Opens a connection to the node, for its greeting and for questions. */
  readonly openPort: () => MessagePort;
  /** The host of its roles. */
  readonly host: Omit<ClientHost<Message>, "counters">;
  readonly replica: LocalReplica;
}

/** A host for clients that take their turns between those of the local roles. @param remote has the paths to the other nodes */
export function hostBeside({ node, host: local }: LocalNode, remote: Host<Message>): ClientHost<Message> {
  return {
    counters: remote.counters,
    attach(address, client) {
      const flushing: HostedActor<Message> = {
        post: (from, message) => client.post(from, message),
        get busy() {
          return client.busy;
        },
        turn() {
          client.turn();
          remote.flush();
        },
        tick: () => client.tick(),
      };
      local.attach(address, flushing);
      remote.attach(address, client);
    },
    detach(address) {
      local.detach(address);
      remote.detach(address);
    },
    wake: (address) => local.wake(address),
    send: (from, to, message) => (nodeOf(to) === node ? local : remote).send(from, to, message),
  };
}
