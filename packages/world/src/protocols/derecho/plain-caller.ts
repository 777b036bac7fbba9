/**
 * A client of plain messages. One member sends its messages, several at once, and the client follows the messages that
 * this member delivers.
 */
import { addressOf, nodeOf, sameValue, type Address } from "@synod/protocol/internal";
import * as derecho from "@synod/protocol/internal/derecho";
import type { Caller, CallerSurroundings } from "../../protocol.ts";

export interface PlainCallerOptions {
  readonly surroundings: CallerSurroundings<derecho.Message>;
  readonly nodes: readonly number[];
  /** Returns a number that is unique in the whole run. */
  readonly nextUnique: () => number;
}

interface Publication {
  readonly message: derecho.Publish;
  ageTicks: number;
  /** The member has not accepted the message, so it may be sent again. */
  isRefused: boolean;
}

/**
 * After these numbers of ticks without an answer, the client asks the same member again, or (at the end) another one.
 */
const silentTicks = 12;
const goneTicks = 120;
/** After these numbers of ticks, the client stops waiting for an accepted message, or sends a refused one again. */
const patienceTicks = 150;
const refusedTicks = 5;
const mostAtOnce = 8;
const encoder = new TextEncoder();

export class PlainCaller implements Caller<derecho.Message> {
  readonly resident = {
    busy: false,
    post: (from: Address, message: derecho.Message): void => this.#take(nodeOf(from), message),
    turn: (): void => undefined,
    tick: (): void => this.#tick(),
  };
  readonly #options: PlainCallerOptions;
  readonly #surroundings: CallerSurroundings<derecho.Message>;
  #node: number;
  #sequence = 0;
  /** The unanswered messages, by sequence number. */
  readonly #underWay = new Map<number, Publication>();
  /** The next slot that it wants to receive. */
  #from = 1;
  #ticks = 0;
  /** Its last message, whether all members have it, and whether the client has received it itself. */
  #last: derecho.Publish | undefined;
  #isHeld = false;
  #isSeen = false;
  #finishing = false;

  constructor(options: PlainCallerOptions) {
    this.#options = options;
    this.#surroundings = options.surroundings;
    this.#node = options.surroundings.randomness.pick(options.nodes);
  }

  get satisfied(): boolean {
    return this.#finishing && this.#isHeld && this.#isSeen;
  }

  begin(): void {
    this.#follow();
    this.#think();
  }

  finish(): void {
    this.#finishing = true;
    this.#publishLast();
  }

  #think(): void {
    const { randomness, after, manners, struck } = this.#surroundings;
    after(randomness.integer(0, 80_000), () => {
      if (this.#finishing) return;
      const isCrowding = randomness.chance(manners.crowding);
      if (isCrowding) struck("crowding");
      for (let count = isCrowding ? mostAtOnce : randomness.integer(1, 3); count > 0; count--) this.#publish();
      this.#think();
    });
  }

  #publish(): void {
    if (this.#underWay.size >= mostAtOnce) return;
    const { randomness } = this.#surroundings;
    this.#sequence += 1;
    const text = `message ${this.#options.nextUnique()}`.padEnd(randomness.pick([0, 0, 100]), ".");
    const value = derecho.encodeMessages([encoder.encode(text)]);
    const message = { kind: "Publish", sequence: this.#sequence, value } as const;
    this.#underWay.set(this.#sequence, { message, ageTicks: 0, isRefused: false });
    this.#last = message;
    this.#isHeld = false;
    this.#isSeen = false;
    this.#send(message);
  }

  /** The client waits only for this message from now on. */
  #publishLast(): void {
    this.#underWay.clear();
    this.#publish();
  }

  #take(node: number, message: derecho.Message): void {
    switch (message.kind) {
      case "Published":
        this.#isHeld ||= message.sequence === this.#sequence;
        return void this.#underWay.delete(message.sequence);
      case "Redirect":
      case "Overloaded":
      case "NoQuorum": {
        const publication = this.#underWay.get(message.sequence);
        if (publication === undefined) return;
        publication.isRefused = true;
        publication.ageTicks = 0;
        return;
      }
      case "Delivered":
        if (message.asked === this.#from && node === this.#node) this.#hears(message);
        return;
      default:
        return;
    }
  }

  /** The client may have missed its own message, because members do not store messages forever. */
  #hears({ asked, from, next, values }: derecho.Delivered): void {
    const last = this.#last?.value;
    this.#isSeen ||= from > asked || values.some(({ value }) => last !== undefined && sameValue(value, last));
    this.#from = next;
    this.#follow();
  }

  #tick(): void {
    this.#ticks += 1;
    if (this.#ticks % silentTicks === 0) this.#follow();
    for (const publication of this.#underWay.values()) this.#wait(publication);
    if (!this.#finishing || this.satisfied || this.#ticks % goneTicks !== 0) return;
    // The member may be lost for good, so the client chooses another one.
    this.#node = this.#surroundings.randomness.pick(this.#options.nodes);
    this.#follow();
    this.#publishLast();
  }

  #wait(publication: Publication): void {
    publication.ageTicks += 1;
    if (publication.isRefused && publication.ageTicks > refusedTicks) {
      publication.isRefused = false;
      publication.ageTicks = 0;
      this.#send(publication.message);
    } else if (publication.ageTicks > patienceTicks) this.#underWay.delete(publication.message.sequence);
  }

  #follow(): void {
    this.#send({ kind: "Follow", from: this.#from, through: Number.MAX_SAFE_INTEGER });
  }

  #send(message: derecho.Message): void {
    this.#surroundings.send(addressOf("learner", this.#node), message);
  }
}
