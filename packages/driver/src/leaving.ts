/**
 * The receiver for roles with only two kinds of results: the node is no longer needed, or the clock of another node is
 * wrong.
 */
import type { ReplicaDelivery } from "@synod/protocol";
import type { Consumer } from "./role-actor.ts";

/**
 * @param leaves called when the node may stop, because it is no longer a member from a slot on, or never was one (slot
 *   0)
 * @param clockApart called when the clock of another node runs faster, relative to this node's clock, than leases allow
 */
export function leavingConsumer<Message, Entry>(
  leaves: (fromSlot: number) => void,
  clockApart: (node: number) => void = () => undefined,
): Consumer<Message, Entry, ReplicaDelivery> {
  return {
    recover: () => 0,
    deliver(delivery) {
      if (delivery.kind === "removed") leaves(delivery.from);
      if (delivery.kind === "clock") clockApart(delivery.node);
    },
    status: () => ({}),
    close: () => undefined,
  };
}
