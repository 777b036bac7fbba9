/**
 * The behaviour of lying nodes. Their roles work correctly, but their messages are changed before they leave. They have
 * only their own keys, and cooperate with each other. General lies are defined here; each protocol adds lies about its
 * own messages.
 */
import { nodeOf, type Address, type Envelope, type Layout, type Random, type Shape } from "@synod/protocol/internal";

/** The probability of each lie, each time when it is possible. */
export interface Lies {
  /** Sends different values to different nodes. */
  equivocation: number;
  /** Forges statements of other nodes, or sends impossible ones. */
  forgery: number;
  /** Repeats earlier messages, also to other nodes. */
  replay: number;
  /** Changes some field of a message. */
  corruption: number;
  /** Sends nothing. */
  silence: number;
  /** Sends its messages in the name of another node as well. */
  impersonation: number;
}

export const noLies: Readonly<Lies> = {
  equivocation: 0,
  forgery: 0,
  replay: 0,
  corruption: 0,
  silence: 0,
  impersonation: 0,
};

/** The lies about the messages of a protocol. */
export interface Tongue<Message> {
  /** A message that contradicts this one, which goes to several receivers; undefined when there is none. */
  contradict(message: Message, random: Random): Message | undefined;
  /** A message that an honest node could not send; undefined when this kind is unsuitable for that. */
  forge(message: Message, random: Random): Message | readonly Message[] | undefined;
  /** Agrees with every message that it receives, whatever it tells other nodes. */
  echo(node: number, from: Address, message: Message): readonly Envelope<Message>[];
}

export interface LiarOptions<Message> {
  readonly node: number;
  /** All lying nodes. They do not send lies to each other. */
  readonly liars: readonly number[];
  readonly random: Random;
  /** The probabilities may change while the node runs. */
  readonly lies: Readonly<Lies>;
  readonly lied: (lie: keyof Lies) => void;
  readonly layout: readonly Layout[];
  readonly tongue: Tongue<Message>;
}

/** The lies about one message. Some receivers get the true message. */
interface ToldLies<Message> {
  /** The contradicting message, for some receivers. */
  readonly contradiction: Message | undefined;
  /** The forged messages, for all receivers; empty when nothing is forged. */
  readonly forged: readonly Message[];
}

/** How many earlier messages a lying node remembers, to repeat them. */
const rememberedMessages = 40;

export class Liar<Message extends { readonly kind: string }> {
  readonly #options: LiarOptions<Message>;
  readonly #said: Envelope<Message>[] = [];

  constructor(options: LiarOptions<Message>) {
    this.#options = options;
  }

  /** Returns the messages that are really sent. Messages to the node itself stay true. */
  say(envelopes: readonly Envelope<Message>[]): readonly Envelope<Message>[] {
    // Several receivers of the same message get the same lie.
    const lies = new Map<Message, ToldLies<Message>>();
    return envelopes.flatMap((envelope) => {
      if (nodeOf(envelope.to) === this.#options.node) return [envelope];
      let told = lies.get(envelope.message);
      if (told === undefined) lies.set(envelope.message, (told = this.#invent(envelope.message)));
      return this.#lie(envelope, told);
    });
  }

  /** Messages sent in reaction to a received one, in addition to those of the role. */
  hear(from: Address, message: Message): readonly Envelope<Message>[] {
    const { node, liars, tongue } = this.#options;
    if (liars.includes(nodeOf(from))) return [];
    const echoes = tongue.echo(node, from, message);
    return echoes.length > 0 && this.#does("equivocation") ? echoes : [];
  }

  #invent(message: Message): ToldLies<Message> {
    const { random, tongue, lies } = this.#options;
    const contradiction = random() < lies.equivocation ? tongue.contradict(message, random) : undefined;
    const forged = random() < lies.forgery ? tongue.forge(message, random) : undefined;
    return { contradiction, forged: forged === undefined ? [] : "kind" in forged ? [forged] : forged };
  }

  #lie(envelope: Envelope<Message>, { contradiction, forged }: ToldLies<Message>): readonly Envelope<Message>[] {
    const { random, layout, lied } = this.#options;
    const { to, message } = envelope;
    if (this.#does("silence")) return [];
    const replayed = this.#said.length > 0 && this.#does("replay") ? [this.#replay(to)] : [];
    this.#remember(envelope);
    if (contradiction !== undefined && nodeOf(to) % 2 === 0) {
      lied("equivocation");
      return [{ to, message: contradiction }, ...replayed];
    }
    if (forged.length > 0) {
      lied("forgery");
      return [...forged.map((each) => ({ to, message: each })), ...replayed];
    }
    if (!this.#does("corruption")) return [envelope, ...replayed];
    return [{ to, message: corrupted(message, layout, random) }, ...replayed];
  }

  /** An earlier message, sent to the current receiver or again to its original one. */
  #replay(to: Address): Envelope<Message> {
    const { random } = this.#options;
    const said = this.#said[Math.floor(random() * this.#said.length)];
    if (said === undefined) throw new RangeError("nothing was said before");
    return random() < 0.5 ? said : { to, message: said.message };
  }

  #remember(envelope: Envelope<Message>): void {
    this.#said.push(envelope);
    if (this.#said.length > rememberedMessages) this.#said.shift();
  }

  #does(lie: keyof Lies): boolean {
    if (this.#options.random() >= this.#options.lies[lie]) return false;
    this.#options.lied(lie);
    return true;
  }
}

/** The message with a random valid value in one of its fields. */
function corrupted<Message extends { readonly kind: string }>(
  message: Message,
  layout: readonly Layout[],
  random: Random,
): Message {
  const fields = layout.find(({ kind }) => kind === message.kind)?.fields ?? [];
  const [name, shape] = fields[Math.floor(random() * fields.length)] ?? [];
  if (name === undefined || shape === undefined) return message;
  const old: unknown = Reflect.get(message, name);
  return { ...message, [name]: corruptedField(old, shape, random) };
}

function corruptedField(old: unknown, shape: Shape, random: Random): unknown {
  if (shape === "integer") return corruptedInteger(Number(old), random);
  if (shape === "flag") return old !== true;
  if (shape === "bytes") return corruptedBytes(old instanceof Uint8Array ? old : new Uint8Array(0), random);
  const rows: readonly unknown[] = Array.isArray(old) ? old : [];
  const at = Math.floor(random() * rows.length);
  const row = rows[at];
  const [name, inner] = shape.list[Math.floor(random() * shape.list.length)] ?? [];
  if (typeof row !== "object" || row === null || name === undefined || inner === undefined) return rows;
  const coin = random();
  if (coin < 0.2) return rows.filter((_, index) => index !== at);
  if (coin < 0.4) return [...rows.slice(0, at), row, ...rows.slice(at)];
  const changed = { ...row, [name]: corruptedField(Reflect.get(row, name), inner, random) };
  return rows.map((each, index) => (index === at ? changed : each));
}

function corruptedInteger(old: number, random: Random): number {
  const others = [old + 1, Math.max(0, old - 1), 0, 1, old + Math.floor(random() * 100), Number.MAX_SAFE_INTEGER];
  return Math.min(Number.MAX_SAFE_INTEGER, others[Math.floor(random() * others.length)] ?? 0);
}

function corruptedBytes(old: Uint8Array, random: Random): Uint8Array {
  if (old.length === 0 || random() < 0.2) return old.subarray(0, Math.floor(random() * old.length));
  const bytes = old.slice();
  const at = Math.floor(random() * bytes.length);
  bytes[at] = (bytes[at] ?? 0) ^ (1 << Math.floor(random() * 8));
  return bytes;
}
