/**
 * The receiving half of a client for plain messages: it requests delivered messages from its member, piece by piece.
 */
import { showValue, MessagesMissed } from "@synod/calls/internal";
import { addressOf, nodeOf, type Address, type Value } from "@synod/protocol";
import type { Delivered, PlainMessage } from "@synod/protocol/internal/derecho";
import type { ClientContext } from "../base/client-base.ts";
import { MessageBatch } from "./message-batch.ts";
import { MessageMemory, type Parcel } from "./message-memory.ts";

/** The next request. No other is sent meanwhile. */
interface Wanted {
  readonly from: number;
  readonly through: number;
  readonly node: number;
  readonly resolve: (told: Delivered | undefined) => void;
  /** How long to wait for this node if it does not answer. */
  readonly patienceTicks: number;
  silentTicks: number;
}

/** Where to begin. */
export interface FollowOptions {
  /**
   * The `next` of a batch, or of MessagesMissed; messages that are no longer stored are missed. By default, the first
   * message ever if any member still has it, otherwise the oldest of the chosen member.
   */
  readonly from?: number | undefined;
  /** Ends after this slot. By default there is no end. */
  readonly through?: number | undefined;
  /** Ends the iteration when it fires. */
  readonly signal?: AbortSignal | undefined;
}

export interface FollowingOptions {
  readonly context: ClientContext<PlainMessage>;
  /** The node whose member reports its deliveries. */
  readonly node: number;
  readonly nodes: readonly number[];
  /** The memory for messages that do not pass through the members, and the progress of all readers. */
  readonly memory: MessageMemory | undefined;
}

/** The length of a tick, in which the times below are counted. */
const tickMs = 1000;
/**
 * How long to wait before a request is repeated. It is long, because a member that is sending a large answer would send
 * all of it again.
 */
const silentTicks = 4;
/** Other members may have messages that the chosen member lacks. This is how long to wait for each of them. */
const patienceTicks = 2;
/** How often the silent ones among them are asked, if no other member has the messages. */
const roundsOfOthers = 3;

export class Following {
  readonly #options: FollowingOptions;
  readonly #memory: MessageMemory;
  #wanted: Wanted | undefined;
  /** The reader that currently receives messages. */
  #current: object | undefined;
  #stopped = false;
  #stopAsking: () => void = () => undefined;

  constructor(options: FollowingOptions) {
    this.#options = options;
    this.#memory = options.memory ?? new MessageMemory();
  }

  async *batches({ from = 1, through = Number.MAX_SAFE_INTEGER, signal }: FollowOptions = {}): AsyncGenerator<
    MessageBatch,
    void,
    void
  > {
    if (!Number.isSafeInteger(from) || from < 1)
      throw new RangeError(`from: expected the next of a batch, got ${showValue(from)}`);
    if (!Number.isSafeInteger(through)) throw new RangeError(`through: expected a slot, got ${showValue(through)}`);
    if (this.#current !== undefined)
      throw new Error(
        "another reader of this client receives the messages already: create another client for a second reader",
      );
    if (signal?.aborted === true || from > through) return;
    const current = {};
    const end = (): void => this.#end(current);
    this.#current = current;
    // This reader skips the earlier values of such chunks, and senders would wait for it to read them.
    if (from > 1) this.#memory.closeUnfinished();
    this.#memory.follow(this);
    this.#stopAsking = this.#options.context.every(tickMs, () => this.#askAgain());
    signal?.addEventListener("abort", end, { once: true });
    try {
      let coming = this.#nextMessages(current, from, through);
      for (let hasBegun = from > 1; ;) {
        const told = await coming;
        if (told === undefined || this.#current !== current) return;
        // The next messages are requested while these are read.
        if (told.next <= through) coming = this.#nextMessages(current, told.next, through);
        coming.catch(() => undefined);
        const parcels = this.#find(told, hasBegun);
        hasBegun ||= parcels.length > 0;
        yield* this.#show(parcels, told);
        if (told.next > through) return;
      }
    } finally {
      signal?.removeEventListener("abort", end);
      end();
    }
  }

  /** Another reader may begin now. */
  #end(current: object): void {
    if (this.#current !== current) return;
    this.#current = undefined;
    this.#stopAsking();
    this.#memory.unfollow(this);
    this.#wanted?.resolve(undefined);
    this.#wanted = undefined;
  }

  /** A path to a member is open. Earlier requests may be lost. */
  connected(): void {
    this.#follow();
  }

  /** Takes an answer of the member. */
  hears(told: Delivered, from: Address): void {
    const wanted = this.#wanted;
    if (wanted?.from !== told.asked || wanted.node !== nodeOf(from)) return;
    this.#wanted = undefined;
    this.#memory.pace.tells(
      this,
      told.values.reduce((sum, { value }) => sum + value.length, 0),
    );
    wanted.resolve(told);
  }

  /**
   * Also stops a reader that did not leave its loop. Afterwards, nothing keeps the process alive, and no sender waits
   * for this reader.
   */
  stop(): void {
    this.#stopped = true;
    this.#stopAsking();
    this.#memory.unfollow(this);
    this.#wanted?.resolve(undefined);
  }

  /** The oldest messages may be overwritten, so a new reader begins after them. @throws MessagesMissed */
  #find({ values, next }: Delivered, hasBegun: boolean): readonly Parcel[] {
    const parcels: Parcel[] = [];
    for (const { value } of values) {
      const parcel = this.#memory.find(value);
      if (parcel !== undefined) parcels.push(parcel);
      else if (hasBegun) throw new MessagesMissed(values.some((each) => this.#isThere(each.value)) ? {} : { next });
      // Senders need not wait for the earlier messages.
      else this.#memory.look(this, parcels.splice(0))();
    }
    return parcels;
  }

  #isThere(value: Value): boolean {
    return this.#memory.find(value) !== undefined;
  }

  /** This memory is not overwritten while a reader uses it. */
  *#show(parcels: readonly Parcel[], { next, view, members }: Delivered): Generator<MessageBatch, void, void> {
    if (parcels.length === 0) return;
    const over = this.#memory.look(this, parcels);
    try {
      const known = view > 0 ? { number: view, members: members.map(({ node }) => node) } : undefined;
      yield new MessageBatch(parcels, next, known);
    } finally {
      over();
    }
  }

  /** Asks again after an answer without messages, also while the reader is busy. Otherwise its position would be trimmed. */
  async #nextMessages(current: object, from: number, through: number): Promise<Delivered | undefined> {
    let told = await this.#whole(current, from, through, from === 1);
    while (told?.values.length === 0 && told.next <= through)
      told = await this.#whole(current, told.next, through, from === 1);
    return told;
  }

  /**
   * The messages delivered from a slot on. The chosen member may lack the first of them, because it received them only
   * as part of a state. Then other members are asked. If none has them, a reader that begins with the first message
   * ever gets the oldest messages of the chosen member instead.
   */
  async #whole(current: object, from: number, through: number, isFirst: boolean): Promise<Delivered | undefined> {
    const { node: own, nodes } = this.#options;
    const told = await this.#ask(current, { from, through, node: own, patienceTicks: Infinity });
    if (told === undefined || told.from === from) return told;
    const others = new Set(nodes.filter((node) => node !== own));
    for (let round = 0; others.size > 0 && round < roundsOfOthers; round++) {
      for (const node of others) {
        const theirs = await this.#ask(current, { from, through, node, patienceTicks });
        if (this.#stopped || this.#current !== current) return undefined;
        if (theirs?.from === from) return theirs;
        // A silent member may have the messages. A reader that continues from a position waits some seconds for that
        // member.
        if (theirs !== undefined || isFirst) others.delete(node);
      }
    }
    if (isFirst) return told;
    throw new MessagesMissed({ silent: [...others], next: told.from });
  }

  /** @returns undefined when the node does not answer in time, or when another reader has taken over */
  #ask(current: object, wanted: Omit<Wanted, "resolve" | "silentTicks">): Promise<Delivered | undefined> {
    return new Promise((resolve) => {
      if (this.#stopped || this.#current !== current) return resolve(undefined);
      this.#wanted = { ...wanted, resolve, silentTicks: 0 };
      this.#follow();
    });
  }

  #askAgain(): void {
    const wanted = this.#wanted;
    if (wanted === undefined) return;
    wanted.silentTicks += 1;
    if (wanted.silentTicks < wanted.patienceTicks) {
      if (wanted.silentTicks % silentTicks === 0) this.#follow();
      return;
    }
    this.#wanted = undefined;
    wanted.resolve(undefined);
  }

  #follow(): void {
    if (this.#wanted === undefined) return;
    const { from, through, node } = this.#wanted;
    this.#options.context.send(addressOf("learner", node), { kind: "Follow", from, through });
  }
}
