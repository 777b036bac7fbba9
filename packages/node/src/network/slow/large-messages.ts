/**
 * Keeps a slow connection from filling with copies of one large message. Roles repeat a message that gets no answer, but a connection
 * loses nothing while it is open. So a copy is dropped until the other end has taken the earlier one.
 */
import { limits, type Address } from "@synod/protocol";
import type { Message } from "@synod/protocol/multi";
import type { Endpoint } from "@synod/transports";
import type { PathProgress } from "@synod/transports/internal/network";

/** Copies of smaller messages do no harm. They stay, because the other end reports only once a second what it has taken. */
const largeBytes = 4096;
/** A connection drops further messages anyway. */
const maxMessages = limits.pathBytes / largeBytes;

/** What a large message and its copies have in common; undefined for other messages. */
export function keyOfLarge(to: Address, message: Message): string | undefined {
  switch (message.kind) {
    case "Accept":
      return message.value.length < largeBytes ? undefined : `Accept ${message.ballot} ${message.slot}`;
    case "Promised":
      return areLarge(message.accepted) ? `Promised ${message.ballot} ${message.from}` : undefined;
    case "Chosen":
      return areLarge(message.values) ? `Chosen ${to} ${message.from}` : undefined;
    case "SnapshotPart":
      return message.bytes.length < largeBytes ? undefined : `SnapshotPart ${message.slot} ${message.offset}`;
    default:
      return undefined;
  }
}

function areLarge(values: readonly { readonly value: Uint8Array }[]): boolean {
  return values.reduce((sum, { value }) => sum + value.length, 0) >= largeBytes;
}

export class LargeMessages {
  /** For each connection, the keys of the messages under way, each with the number of bytes that were sent before it. */
  readonly #underWay = new Map<Endpoint, Map<string, number>>();

  /** Notes a message that is about to be sent. Returns false if an earlier copy is still under way. */
  add(endpoint: Endpoint, key: string, { sentBytes, takenBytes }: PathProgress): boolean {
    const messages = this.#underWay.get(endpoint) ?? new Map<string, number>();
    this.#underWay.set(endpoint, messages);
    for (const [earlier, offset] of messages) {
      if (offset >= takenBytes) break;
      messages.delete(earlier);
    }
    if (messages.has(key)) return false;
    if (messages.size < maxMessages) messages.set(key, sentBytes);
    return true;
  }

  /** The messages of a connection that has ended may be lost. */
  forget(endpoint: Endpoint): void {
    this.#underWay.delete(endpoint);
  }
}
