/**
 * The addresses of the nodes. The address that a node itself reports takes precedence, then the configuration, then
 * reports of other nodes.
 */
import { readPlace, type Place } from "@synod/transports/internal/network";

/** The largest number of addresses: more than any cluster has nodes. */
const manyNodes = 1024;
/** Nodes that have left are still called, so that they learn of it. But only this many, because every replacement adds one. */
const maxLeft = 16;

export class AddressBook {
  readonly #known: Map<number, string>;
  /** Addresses reported by other nodes that differ from the known ones. */
  readonly #hints = new Map<number, string>();
  readonly #changed: (before: Place | undefined) => void;
  /** These are never forgotten. */
  readonly #configured: ReadonlySet<number>;
  #members: readonly number[] = [];
  /** Nodes that join get a higher number. */
  #highest = 0;

  /** @param changed called when an address changes, with the previous address, or undefined for a new node */
  constructor(nodes: Readonly<Record<number, string>>, changed: (before: Place | undefined) => void = () => undefined) {
    this.#known = new Map(Object.entries(nodes).map(([node, address]) => [Number(node), address]));
    this.#configured = new Set(this.#known.keys());
    this.#changed = changed;
  }

  get nodes(): Readonly<Record<number, string>> {
    return Object.fromEntries(this.#known);
  }

  /** The addresses, and what a client needs to know which of these nodes have left. */
  get report(): Readonly<Record<string, unknown>> {
    return { nodes: this.nodes, members: this.#members, highest: this.#highest };
  }

  get numbers(): readonly number[] {
    return [...this.#known.keys()].sort((one, other) => one - other);
  }

  placeOf(node: number): Place | undefined {
    return readPlace(this.#known.get(node));
  }

  /** The nodes with this address, in ascending order. A new node may have the address of one that has left. */
  numbersAt(address: string): readonly number[] {
    return this.numbers.filter((node) => this.#known.get(node) === address);
  }

  hasLeft(node: number): boolean {
    return node <= this.#highest && !this.#members.includes(node);
  }

  /** Forgets the nodes that left long ago. Returns the addresses that no other node has. */
  setMembers(members: readonly number[], highest = Math.max(0, ...members)): readonly Place[] {
    this.#members = members;
    this.#highest = highest;
    const forgotten = this.#left.slice(0, -maxLeft);
    const addresses = forgotten.map((node) => this.#known.get(node));
    for (const node of forgotten) for (const map of [this.#known, this.#hints]) map.delete(node);
    const used = new Set<string | undefined>(this.#known.values());
    return addresses.flatMap((address) => (used.has(address) ? [] : (readPlace(address) ?? [])));
  }

  /** Takes the address that a node reports for itself. */
  setReported(node: number, address: unknown): void {
    if (typeof address !== "string" || readPlace(address) === undefined || this.#known.get(node) === address) return;
    if (!this.#known.has(node) && this.#known.size >= manyNodes) return;
    const before = this.placeOf(node);
    this.#known.set(node, address);
    this.#changed(before);
  }

  /**
   * Takes the addresses that another node reports. They are used only for nodes without another address; otherwise,
   * they are kept as hints.
   */
  addHints(nodes: unknown): void {
    if (typeof nodes !== "object" || nodes === null) return;
    // The newest come first, so that those which left long ago are not added.
    for (const [name, address] of Object.entries(nodes).toReversed()) {
      const node = Number(name);
      if (!Number.isSafeInteger(node) || node <= 0) continue;
      const known = this.#known.get(node);
      if (known === undefined && !this.#leftLongAgo(node)) this.setReported(node, address);
      else if (known !== undefined && known !== address && readPlace(address) !== undefined)
        this.#hints.set(node, String(address));
    }
  }

  /**
   * Another address at which a node may be, according to other nodes; undefined when there is none. Each report is
   * returned only once.
   */
  takeHint(node: number): Place | undefined {
    const heard = this.#hints.get(node);
    this.#hints.delete(node);
    return readPlace(heard);
  }

  get #left(): readonly number[] {
    return this.numbers.filter((node) => this.hasLeft(node) && !this.#configured.has(node));
  }

  #leftLongAgo(node: number): boolean {
    return this.hasLeft(node) && node < (this.#left.at(-maxLeft) ?? 0);
  }
}
