/** Decides which messages a client may send to a node. */
import { hasRemoval } from "@synod/machines/internal";
import { hasLeaderCommand, hasSectionCommand } from "@synod/node-state/internal";
import { isCommand } from "@synod/protocol/internal";
import { isOfClient, isRead } from "@synod/replica/internal";
import { needsAdministration, storeMachine } from "@synod/store/internal";
import { permissions, type Permission } from "@synod/transports/internal/network";

/** The permission that a client needs for each kind of message. Clients must not send other kinds. */
const clientMessages: Readonly<Record<string, Permission>> = {
  Read: "read",
  StaleRead: "read",
  Follow: "read",
  Request: "write",
  Publish: "write",
  Reconfigure: "administer",
  Transfer: "administer",
};

export interface ClientMessage {
  readonly kind: string;
  readonly command?: unknown;
  readonly query?: unknown;
}

/**
 * The permission that a client needs for this message; undefined when no client may send it. In some protocols, reads
 * go through the log as requests, like commands. A leader joins the commands of many clients, so an incomplete command
 * would make the following ones unreadable.
 */
function permissionFor({ kind, command }: ClientMessage): Permission | undefined {
  if (kind !== "Request" || !(command instanceof Uint8Array)) return clientMessages[kind];
  if (!isCommand(command) || !isOfClient(command)) return undefined;
  return isRead(command) ? "read" : "write";
}

/** @param machine the name of the node's state machine */
export function maySend(may: Permission, message: ClientMessage, machine: string): boolean {
  const needed = permissionFor(message);
  if (needed === undefined) return false;
  const isStore = machine === storeMachine;
  if (isStore && message.command instanceof Uint8Array && hasLeaderCommand(message.command)) return false;
  if (may === "administer") return true;
  const { command } = message;
  const isReserved = command instanceof Uint8Array && (hasSectionCommand(command) || hasRemoval(command));
  const administers = isStore && (isReserved || needsAdministration(message));
  return !administers && permissions.indexOf(may) >= permissions.indexOf(needed);
}
