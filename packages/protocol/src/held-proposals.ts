/**
 * Proposals that an acceptor has received from a leader that may lie. The acceptor holds a proposal until it knows the
 * view and has seen that clients have sent each command in it. The result of a check is remembered, and a check stops
 * at the first unknown command. So the work for a proposal is proportional to its length, however many other proposals
 * are held.
 */
import { endOfCommand } from "./commands.ts";
import { keyOf, type Digest } from "./digest.ts";
import type { Slot } from "./log-messages.ts";
import type { Value } from "./value.ts";

interface Proposed {
  readonly slot: Slot;
  readonly value: Value;
}

/** The commands that an acceptor may vote for, by the keys of their digests. */
interface Permits {
  has(key: string): boolean;
}

export class Proposal<Accept extends Proposed> {
  readonly accept: Accept;
  readonly digest: Uint8Array;
  /** The digest as a key. */
  readonly key: string;
  readonly #digestOf: Digest;
  /** The keys of the commands that have been checked and had permits. */
  readonly #keys = new Set<string>();
  /** Where the next unchecked command begins. */
  #start = 0;
  /** The key of that command, if it had no permit. */
  #lacking: string | undefined;

  constructor(accept: Accept, digestOf: Digest) {
    this.accept = accept;
    this.#digestOf = digestOf;
    this.digest = digestOf(accept.value);
    this.key = keyOf(this.digest);
  }

  /** The digest keys of all commands, once each of them has a permit. */
  get commandKeys(): readonly string[] {
    return [...this.#keys];
  }

  /**
   * A command without a permit; undefined when all have one; "never" when no client can have asked for such a value.
   */
  lacks(permits: Permits): { readonly key: string } | "never" | undefined {
    const { value } = this.accept;
    while (this.#start < value.length) {
      const end = endOfCommand(value, this.#start);
      if (end === undefined) return "never";
      const key = (this.#lacking ??= keyOf(this.#digestOf(value.subarray(this.#start, end))));
      // An honest leader never puts a command into a value twice.
      if (this.#keys.has(key)) return "never";
      if (!permits.has(key)) return { key };
      this.#keys.add(key);
      this.#start = end;
      this.#lacking = undefined;
    }
    // Another slot may have used one of the permits meanwhile.
    for (const key of this.#keys) if (!permits.has(key)) return { key };
    return undefined;
  }
}

export class HeldProposals<Accept extends Proposed> {
  readonly #held = new Map<Slot, { readonly proposal: Proposal<Accept>; readonly waitsFor: string | undefined }>();
  /** The slots that wait for a command, by the command's digest key. */
  readonly #waiting = new Map<string, Set<Slot>>();

  get size(): number {
    return this.#held.size;
  }

  get all(): readonly Proposal<Accept>[] {
    return [...this.#held.values()].map(({ proposal }) => proposal);
  }

  /** The proposals that wait for a command. */
  waitingFor(key: string): readonly Proposal<Accept>[] {
    return [...(this.#waiting.get(key) ?? [])].flatMap((slot) => this.#held.get(slot)?.proposal ?? []);
  }

  /** Holds a proposal. It replaces the one that is held for the same slot. */
  hold(proposal: Proposal<Accept>, waitsFor: string | undefined): void {
    const { slot } = proposal.accept;
    this.remove(slot);
    this.#held.set(slot, { proposal, waitsFor });
    if (waitsFor === undefined) return;
    const slots = this.#waiting.get(waitsFor);
    if (slots === undefined) this.#waiting.set(waitsFor, new Set([slot]));
    else slots.add(slot);
  }

  remove(slot: Slot): void {
    const waitsFor = this.#held.get(slot)?.waitsFor;
    this.#held.delete(slot);
    if (waitsFor === undefined) return;
    const slots = this.#waiting.get(waitsFor);
    slots?.delete(slot);
    if (slots?.size === 0) this.#waiting.delete(waitsFor);
  }

  /** Removes the proposals for all slots up to this one. */
  forget(through: Slot): void {
    for (const slot of this.#held.keys()) if (slot <= through) this.remove(slot);
  }

  clear(): void {
    this.#held.clear();
    this.#waiting.clear();
  }
}
