/** Checks the messages that are read from a log. */

/** @throws TypeError unless the message has one of the kinds that its protocol logs */
export function asLogged<Message extends { readonly kind: string }, Kind extends Message["kind"]>(
  message: Message,
  kinds: readonly Kind[],
): Extract<Message, { readonly kind: Kind }> {
  if (kinds.some((kind) => kind === message.kind)) return message as Extract<Message, { readonly kind: Kind }>;
  throw new TypeError(`expected ${kinds.slice(0, -1).join(", ")} or ${kinds.at(-1)} in the log, got ${message.kind}`);
}
