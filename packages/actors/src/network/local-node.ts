/** What a node on a network offers to a service in the thread of its roles. */
import type { Host } from "@synod/driver";
import type { AnyMessage, NodeRole, RoleStatus } from "@synod/protocol";
import { MessageChannel, type MessagePort } from "node:worker_threads";
import type { LocalReplica } from "./local-replica.ts";
import type { NodeLink } from "./node-link.ts";

export interface LocalNode {
  readonly node: number;
  /** Opens a connection to the node, for its greeting and for questions. */
  readonly openPort: () => MessagePort;
  /** The host of the roles. They exchange messages with attached clients as objects. */
  readonly host: Pick<Host<AnyMessage>, "attach" | "detach" | "send" | "wake">;
  /** Empty if the role does not run. */
  readonly statusOf: (role: NodeRole) => RoleStatus;
  /** The URL at which a node serves clients of etcd, also while it is down. */
  readonly clientUrlOf: (node: number) => string | undefined;
  readonly replica: Pick<LocalReplica, "query" | "follow">;
  /** Lets everybody use a peer port without TLS, whenever `when` returns true. */
  readonly admitStrangers: (when: () => boolean) => void;
}

export function localNodeOf(
  node: number,
  host: Host<AnyMessage>,
  link: NodeLink,
  roles: Pick<LocalNode, "statusOf" | "replica">,
): LocalNode {
  const { transport, traffic } = link;
  return {
    node,
    ...roles,
    admitStrangers: (when) => link.admitStrangers(when),
    clientUrlOf: (of) => link.clientUrls.all[of],
    openPort() {
      const { port1, port2 } = new MessageChannel();
      transport.accept(port2);
      return port1;
    },
    host: {
      attach: (address, client) =>
        host.attach(address, {
          post(from, message) {
            traffic.countSent(message.kind);
            client.post(from, message);
          },
          get busy() {
            return client.busy;
          },
          turn: () => client.turn(),
          // A client has timers of its own.
          tick: () => undefined,
          quietTicks: Infinity,
        }),
      detach: (address) => host.detach(address),
      wake: (address) => host.wake(address),
      send(from, to, message) {
        traffic.countReceived(message.kind);
        host.send(from, to, message);
      },
    },
  };
}
