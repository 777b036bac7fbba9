/**
 * Uses the symmetry of acceptors: if they exchange their names, everything can happen as before. So the search visits
 * only one of the states that differ only in such names.
 */
import type { Address } from "@synod/protocol";
import type { AnyMessages } from "./messages.ts";
import { PairMap, unknown } from "./pair-map.ts";
import type { Positions } from "./positions.ts";

export type Names = ReadonlyMap<Address, Address>;

const noNames: Names = new Map();

export class Symmetry {
  readonly #roles: readonly Positions[];
  readonly #messages: AnyMessages;
  readonly #exchanges: readonly Exchange[];
  /** Reused for each state. */
  readonly #renamed: Int32Array;

  constructor(roles: readonly Positions[], alike: readonly (readonly Address[])[], messages: AnyMessages) {
    this.#roles = roles;
    this.#messages = messages;
    this.#renamed = new Int32Array(roles.length);
    this.#exchanges = permutationsOf(alike)
      .slice(1)
      .map((places) => {
        const names = alike.flatMap((group, index) =>
          group.map((address, at) => [address, places[index]?.[at] ?? address] as const),
        );
        return this.#newExchange(new Map(names));
      });
  }

  /**
   * Replaces a state by its representative, which has the lowest numbers of all equivalent states.
   *
   * @returns the new names of the renamed roles
   */
  represent(positions: Int32Array): Names {
    const original = this.#exchanges.length === 0 ? positions : positions.slice();
    let names: Names = noNames;
    for (const exchange of this.#exchanges) {
      const renamed = this.#renamed;
      for (let role = 0; role < renamed.length; role++) {
        renamed[exchange.places[role] ?? role] = this.#rename(exchange, role, original[role] ?? 0);
      }
      if (!isLower(renamed, positions)) continue;
      positions.set(renamed);
      names = exchange.names;
    }
    return names;
  }

  #newExchange(names: Names): Exchange {
    const addresses = this.#roles.map(({ table }) => table.role.address);
    return {
      names,
      places: addresses.map((address) => addresses.indexOf(names.get(address) ?? address)),
      positions: new PairMap(),
    };
  }

  #rename(exchange: Exchange, role: number, position: number): number {
    let renamed = exchange.positions.get(role, position);
    if (renamed === unknown) {
      const from = this.#roles[role];
      const to = this.#roles[exchange.places[role] ?? role];
      if (from === undefined || to === undefined) throw new RangeError(`there is no role ${role}`);
      const renameMessage = (message: number): number => this.#messages.renamed(message, exchange.names);
      renamed = to.numberOf(
        from.table.renamed(from.stateOf(position), renameMessage, to.table),
        this.#messages.setOf(this.#messages.in(from.sentBy(position)).map(renameMessage)),
      );
      exchange.positions.set(role, position, renamed);
    }
    return renamed;
  }
}

/** An exchange of names between roles. */
interface Exchange {
  readonly names: Names;
  /** For each role, the role whose name it gets. */
  readonly places: readonly number[];
  /** The new position for each role and position. */
  readonly positions: PairMap;
}

function isLower(one: Int32Array, other: Int32Array): boolean {
  const at = one.findIndex((position, role) => position !== other[role]);
  return at >= 0 && (one[at] ?? 0) < (other[at] ?? 0);
}

/** All permutations of a list, beginning with the given order. */
function permutationsOf<Item>(items: readonly Item[]): readonly (readonly Item[])[] {
  if (items.length < 2) return [items];
  return items.flatMap((first, index) =>
    permutationsOf(items.filter((_, other) => other !== index)).map((rest) => [first, ...rest]),
  );
}
