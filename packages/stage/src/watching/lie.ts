/**
 * The messages of a lying role. It lies to every second node and tells the others the truth, so that they disagree. It
 * can sign its lies with its own key.
 */
import { nodeOf, type Envelope } from "@synod/protocol";

/** Marks a lying message. Copies keep the mark, but it is not encoded. */
const mark = Symbol("lie");

export const isLie = (message: object): boolean => mark in message;

/** Marks a message as a lie if it differs from the true one. */
export function asLie<Message extends object>(
  truth: Envelope<Message>,
  told: Envelope<Message> | undefined,
): Envelope<Message> | undefined {
  if (
    told === undefined ||
    Object.entries(told.message).every(([name, said]) => isSame(said, truth.message[name as never]))
  )
    return told;
  return { to: told.to, message: { ...told.message, [mark]: true } };
}

function isSame(one: unknown, other: unknown): boolean {
  if (Array.isArray(one) && Array.isArray(other)) return one === other || one.length + other.length === 0;
  if (!(one instanceof Uint8Array) || !(other instanceof Uint8Array)) return one === other;
  return one.length === other.length && one.every((byte, index) => byte === other[index]);
}

/** For each field, a function that returns a false value. */
const lies: Readonly<Record<string, (truth: unknown) => unknown>> = {
  value: noBytes,
  acceptedValue: noBytes,
  acceptedBallot: () => 0,
  accepted: (truth) => (Array.isArray(truth) ? [] : truth),
  commands: noBytes,
  committed: (truth) => truth !== true,
  digest: (truth) =>
    truth instanceof Uint8Array ? truth.map((byte, index) => (index === 0 ? byte ^ 1 : byte)) : truth,
};

export function lieOf<Message extends { readonly kind: string }>(envelope: Envelope<Message>): Envelope<Message> {
  if (nodeOf(envelope.to) % 2 === 1) return envelope;
  const told = Object.entries(envelope.message).flatMap(([name, truth]) => {
    const lie = lies[name];
    return lie === undefined ? [] : [[name, lie(truth)] as const];
  });
  return { to: envelope.to, message: { ...envelope.message, ...Object.fromEntries(told) } };
}

/** An empty value is a no-op, which is a value in every protocol. */
function noBytes(truth: unknown): unknown {
  return truth instanceof Uint8Array ? new Uint8Array(0) : truth;
}

/**
 * Remembers the value that a client requested from a proposer. So the proposer can propose it against the rule (Paxos
 * Made Simple, P2c).
 */
export class Wishes {
  #wanted: unknown;

  hear(message: { readonly kind: string }): void {
    if (message.kind === "Request" && "value" in message) this.#wanted ??= message.value;
  }

  readonly insist = <Message extends { readonly kind: string }>(envelope: Envelope<Message>): Envelope<Message> => {
    const { to, message } = envelope;
    if (message.kind !== "Accept" || this.#wanted === undefined) return envelope;
    return { to, message: { ...message, value: this.#wanted } };
  };
}
