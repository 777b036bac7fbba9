/**
 * Numbers the positions that the answering roles have during the turn of another role, so that a search compares numbers instead
 * of lists.
 */
import type { Address } from "@synod/protocol";
import type { AnyMessages } from "./messages.ts";
import { PairMap, unknown } from "./pair-map.ts";
import type { Positions } from "./positions.ts";

export interface Scene {
  /** The positions of all roles except learners. */
  readonly positions: Int32Array;
  /** The messages that the role whose turn it is may receive. */
  readonly inbox: number;
}

export class Scenes {
  readonly #roles: readonly Positions[];
  readonly #messages: AnyMessages;
  readonly #receiver: Address;
  readonly #scenes: Scene[];
  readonly #numbers = new Map<string, number>();
  /** The scene after a role has moved, by scene and role, and by the new position. */
  readonly #next = new PairMap();

  /** @param receiver the role whose turn it is */
  constructor(roles: readonly Positions[], messages: AnyMessages, receiver: Address, first: Scene) {
    this.#roles = roles;
    this.#messages = messages;
    this.#receiver = receiver;
    this.#scenes = [first];
    this.#numbers.set(first.positions.join(), 0);
  }

  at(scene: number): Scene {
    const found = this.#scenes[scene];
    if (found === undefined) throw new RangeError(`there is no scene ${scene}`);
    return found;
  }

  /** The scene after the role at this index has gone to another position. */
  after(scene: number, index: number, position: number): number {
    const from = scene * this.#roles.length + index;
    let next = this.#next.get(from, position);
    if (next === unknown) {
      next = this.#numberOf(this.at(scene), index, position);
      this.#next.set(from, position, next);
    }
    return next;
  }

  #numberOf(before: Scene, index: number, position: number): number {
    const positions = before.positions.slice();
    positions[index] = position;
    const text = positions.join();
    const known = this.#numbers.get(text);
    if (known !== undefined) return known;
    const sent = this.#roles[index]?.sentBy(position) ?? 0;
    const inbox = this.#messages.union(before.inbox, this.#messages.to(this.#receiver, sent));
    this.#numbers.set(text, this.#scenes.length);
    return this.#scenes.push({ positions, inbox }) - 1;
  }
}
