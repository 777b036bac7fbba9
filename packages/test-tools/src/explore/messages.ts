/**
 * Numbers the messages of an exploration, and sets of them. Nothing is ever removed from the simulated network, because
 * a message may arrive at any time, more than once, or never. So one set of messages covers every delay and loss.
 */
import type { Address } from "@synod/protocol";
import type { Posted } from "@synod/museum/internal";
import { PairMap, unknown } from "./pair-map.ts";

export const noMessages = 0;

/** Stands for the votes, in place of a receiver's address. */
const votes = 0;

/** The messages of an exploration, without their types. */
export type AnyMessages = Pick<
  Messages<unknown>,
  "count" | "at" | "renamed" | "setOf" | "in" | "union" | "isWithin" | "to" | "votesIn"
>;

export class Messages<Message> {
  readonly #all: Posted<Message>[] = [];
  readonly #numbers = new Map<string, number>();

  readonly #isVote: (posted: Posted<Message>) => boolean;

  readonly #sets: (readonly number[])[] = [[]];
  readonly #setNumbers = new Map([["", noMessages]]);
  readonly #unions = new PairMap();
  readonly #contained = new PairMap();
  /** The messages of a set that belong to a receiver. Receiver 0, which is not a role, stands for the votes. */
  readonly #parts = new PairMap();

  constructor(isVote: (posted: Posted<Message>) => boolean) {
    this.#isVote = isVote;
  }

  get count(): number {
    return this.#all.length;
  }

  numberOf(posted: Posted<Message>): number {
    const text = JSON.stringify(posted);
    const known = this.#numbers.get(text);
    if (known !== undefined) return known;
    this.#numbers.set(text, this.#all.length);
    // The message is copied, because the role may continue to change it.
    return this.#all.push(structuredClone(posted)) - 1;
  }

  at(number: number): Posted<Message> {
    const posted = this.#all[number];
    if (posted === undefined) throw new RangeError(`there is no message ${number}`);
    return posted;
  }

  /** Returns the same message between roles with other names. */
  renamed(number: number, names: ReadonlyMap<Address, Address>): number {
    const { from, to, message } = this.at(number);
    return this.numberOf({ from: names.get(from) ?? from, to: names.get(to) ?? to, message });
  }

  setOf(numbers: readonly number[]): number {
    const sorted = [...new Set(numbers)].sort((one, other) => one - other);
    const text = sorted.join();
    const known = this.#setNumbers.get(text);
    if (known !== undefined) return known;
    this.#setNumbers.set(text, this.#sets.length);
    return this.#sets.push(sorted) - 1;
  }

  /** The numbers of the messages in a set. */
  in(set: number): readonly number[] {
    return this.#sets[set] ?? [];
  }

  union(one: number, other: number): number {
    if (one === other || other === noMessages) return one;
    if (one === noMessages) return other;
    let union = this.#unions.get(one, other);
    if (union === unknown) {
      union = this.setOf([...this.in(one), ...this.in(other)]);
      this.#unions.set(one, other, union);
    }
    return union;
  }

  /** Whether all messages of a set are in another. */
  isWithin(set: number, other: number): boolean {
    if (set === other || set === noMessages) return true;
    let contained = this.#contained.get(set, other);
    if (contained === unknown) {
      contained = this.union(set, other) === other ? 1 : 0;
      this.#contained.set(set, other, contained);
    }
    return contained === 1;
  }

  /** The messages of a set that are for this role. */
  to(address: Address, set: number): number {
    return this.#part(address, set, ({ to }) => to === address);
  }

  /** The messages of a set that are votes. */
  votesIn(set: number): number {
    return this.#part(votes, set, this.#isVote);
  }

  #part(receiver: number, set: number, isMeant: (posted: Posted<Message>) => boolean): number {
    let part = this.#parts.get(receiver, set);
    if (part === unknown) {
      part = this.setOf(this.in(set).filter((number) => isMeant(this.at(number))));
      this.#parts.set(receiver, set, part);
    }
    return part;
  }
}
