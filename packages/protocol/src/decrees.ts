/**
 * Turns a protocol that chooses a single value into a service with many decrees, each with a name. One role here
 * contains a role of the protocol for each decree, and adds the decree's name to each message.
 */
import { roleOf, type Address } from "./address.ts";
import type { Inquire, Request, Response } from "./basic/messages.ts";
import { layouts, type Layout } from "./layout.ts";
import { limits } from "./limits.ts";
import { empty, newOutput, type Output, type RoleMachine, type RoleStatus } from "./output.ts";
import type { Value } from "./value.ts";

/** A message or entry of the decree with this name, which has at most `limits.keyBytes` bytes. */
export type Named<Part> = Part & { readonly name: Value };

/**
 * Tells a client that this node begins no new decree, because it has reached its limit of decrees or of their bytes.
 */
export interface Full {
  readonly kind: "Full";
  readonly name: Value;
}

/** The messages between clients of decrees and the roles, the same in every protocol that chooses single values. */
export type DecreeMessage = Named<Request | Inquire | Response> | Full;

/** The layout of a protocol that chooses one value, with the name before each message's own fields. */
export function namedLayout(layout: readonly Layout[]): readonly Layout[] {
  return [
    ...layout.map(({ kind, fields }): Layout => ({ kind, fields: [["name", "bytes"], ...fields] })),
    ...layouts<Full>({ Full: { name: "bytes" } }),
  ];
}

/** Turns a message read from the log into an entry. @throws TypeError for a kind of message that is never logged */
export function asNamedEntry<Message extends AnyMessage, Entry>(
  message: Named<Message> | Full,
  asEntry: (message: Message) => Entry,
): Named<Entry> {
  if (isFull(message)) throw new TypeError("expected an entry in the log, got Full");
  return { ...asEntry(message), name: message.name };
}

export interface DecreesOptions<Message, Entry extends Message, Delivery> {
  /** Creates the role for one decree. `clients` have asked for this decree, and a learner may answer them. */
  readonly newRole: (clients: readonly Address[]) => RoleMachine<Message, Entry, Delivery>;
  /** Whether the role does nothing more until it receives a message. */
  readonly isSettled: (status: RoleStatus) => boolean;
  /** Bytes of the value in a message or an entry; 0 when it has none. */
  readonly valueBytesOf: (message: Message) => number;
  /** How many decrees and bytes the role may store. */
  readonly limits?: DecreeLimits | undefined;
}

export type DecreeLimits = Readonly<Record<"decrees" | "decreeBytes" | "keyBytes" | "storedBytes", number>>;

interface AnyMessage {
  readonly kind: string;
}

/** One decree's role. */
interface Instance<Message, Entry extends Message, Delivery> {
  readonly name: Value;
  readonly role: RoleMachine<Message, Entry, Delivery>;
  /** Clients to answer when the learner learns the value. */
  readonly clients: Address[];
  /** The size of the longest value that the role has received. */
  valueBytes: number;
}

/** The most clients that may wait for one decree at one learner. The others must ask again. */
const mostClients = 64;

export class Decrees<Message extends AnyMessage, Entry extends Message, Delivery> implements RoleMachine<
  Named<Message> | Full,
  Named<Entry>,
  Named<Delivery>
> {
  readonly #options: DecreesOptions<Message, Entry, Delivery>;
  readonly #limits: DecreeLimits;
  readonly #instances = new Map<string, Instance<Message, Entry, Delivery>>();
  /** Decrees whose role has received a message and may still have to act at a tick. */
  readonly #awake = new Set<Instance<Message, Entry, Delivery>>();
  /** Bytes of all names and values. */
  #sizeBytes = 0;
  readonly #inner = newOutput<Message, Entry, Delivery>();

  constructor(options: DecreesOptions<Message, Entry, Delivery>) {
    this.#options = options;
    this.#limits = options.limits ?? limits;
  }

  step(from: Address, message: Named<Message> | Full, out: NamedOutput<Message, Entry, Delivery>): void {
    if (isFull(message)) return;
    const instance = this.#hasRoom(message) ? this.#instanceOf(message) : undefined;
    if (instance === undefined) {
      // An acceptor may ignore any request without harm to safety.
      if (roleOf(from) === "client") out.send.push({ to: from, message: { kind: "Full", name: message.name } });
      return;
    }
    if (message.kind === "Inquire" && roleOf(from) === "client") this.#hasAsked(instance, from);
    this.#awake.add(instance);
    instance.role.step(from, message, this.#inner);
    this.#pass(instance, out);
  }

  tick(out: NamedOutput<Message, Entry, Delivery>): void {
    for (const instance of this.#awake) {
      instance.role.tick(this.#inner);
      this.#pass(instance, out);
      if (this.#options.isSettled(instance.role.status())) this.#awake.delete(instance);
    }
  }

  flush(): void {}

  restore(entry: Named<Entry>): void {
    this.#instanceOf(entry).role.restore(entry);
  }

  checkpoint(): readonly Named<Entry>[] {
    return [...this.#instances.values()].flatMap(({ name, role }) =>
      role.checkpoint().map((entry) => ({ ...entry, name })),
    );
  }

  status(): RoleStatus {
    return { decrees: this.#instances.size, decreeBytes: this.#sizeBytes, awake: this.#awake.size };
  }

  #hasRoom(message: Named<Message>): boolean {
    const { decrees, decreeBytes, keyBytes, storedBytes } = this.#limits;
    const valueBytes = this.#options.valueBytesOf(message);
    if (message.name.length > keyBytes || valueBytes > storedBytes) return false;
    const known = this.#instances.get(keyOf(message.name));
    const nameBytes = known === undefined ? message.name.length : 0;
    if (known === undefined && this.#instances.size >= decrees) return false;
    return this.#sizeBytes + nameBytes + Math.max(0, valueBytes - (known?.valueBytes ?? 0)) <= decreeBytes;
  }

  #instanceOf(message: Named<Message>): Instance<Message, Entry, Delivery> {
    const { name } = message;
    const key = keyOf(name);
    let instance = this.#instances.get(key);
    if (instance === undefined) {
      const clients: Address[] = [];
      instance = { name, role: this.#options.newRole(clients), clients, valueBytes: 0 };
      this.#instances.set(key, instance);
      this.#sizeBytes += name.length;
    }
    const valueBytes = Math.max(instance.valueBytes, this.#options.valueBytesOf(message));
    this.#sizeBytes += valueBytes - instance.valueBytes;
    instance.valueBytes = valueBytes;
    return instance;
  }

  /** The client is answered when the decree is learned, or at once if it already is. */
  #hasAsked({ clients }: Instance<Message, Entry, Delivery>, client: Address): void {
    if (clients.length < mostClients && !clients.includes(client)) clients.push(client);
  }

  /** Adds the decree's name to everything in the instance's output. */
  #pass({ name }: Instance<Message, Entry, Delivery>, out: NamedOutput<Message, Entry, Delivery>): void {
    const { send, persist, sendAfterPersist, deliver } = this.#inner;
    for (const { to, message } of send) out.send.push({ to, message: { ...message, name } });
    for (const entry of persist) out.persist.push({ ...entry, name });
    // The new log segment begins with everything that the role remembers, so older segments are not needed.
    if (persist.length > 0) out.trimThrough = 1;
    for (const { to, message } of sendAfterPersist) out.sendAfterPersist.push({ to, message: { ...message, name } });
    for (const delivery of deliver) out.deliver.push({ ...delivery, name });
    for (const done of [send, persist, sendAfterPersist, deliver]) empty(done);
  }
}

type NamedOutput<Message, Entry, Delivery> = Output<Named<Message> | Full, Named<Entry>, Named<Delivery>>;

function isFull(message: AnyMessage): message is Full {
  return message.kind === "Full";
}

function keyOf(name: Value): string {
  return String.fromCharCode(...name);
}
