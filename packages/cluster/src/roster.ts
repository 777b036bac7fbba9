import type { Plan } from "@synod/actors/internal";

/**
 * The nodes of a cluster: the first ones and those that joined, without those that left. Numbers are never reused: a
 * node that lost its promises returns under a new number.
 */
export interface Comings {
  /** Nodes that were started to join, in this order, including those whose change was refused. */
  readonly joined: readonly number[];
  readonly left: readonly number[];
}

export class Roster {
  readonly #first: readonly number[];
  readonly #keep: (comings: Comings) => void;
  #comings: Comings;

  /** @param keep makes a change durable before it takes effect; if it throws, nothing changes */
  constructor(first: readonly number[], comings: Comings, keep: (comings: Comings) => void) {
    this.#first = first;
    this.#comings = comings;
    this.#keep = keep;
  }

  get nodes(): readonly number[] {
    return nodesOf(this.#first, this.#comings);
  }

  /** A number above all earlier ones. */
  get nextNode(): number {
    return Math.max(0, ...this.#first, ...this.#comings.joined) + 1;
  }

  hasLeft(node: number): boolean {
    return this.#comings.left.includes(node);
  }

  join(node: number): void {
    const { joined, left } = this.#comings;
    this.#change({ joined: [...joined, node], left });
  }

  leave(node: number): void {
    const { joined, left } = this.#comings;
    if (!left.includes(node)) this.#change({ joined, left: [...left, node] });
  }

  #change(comings: Comings): void {
    this.#keep(comings);
    this.#comings = comings;
  }
}

export const nobody: Comings = { joined: [], left: [] };

export function nodesOf(first: readonly number[], { joined, left }: Comings): readonly number[] {
  return [...first, ...joined].filter((node) => !left.includes(node));
}

/** A plan for the current nodes. Nodes that joined later know the first members, too. */
export function planOf(plan: Plan, nodes: readonly number[]): Plan {
  const { roles = [] } = plan.joiners ?? {};
  return { ...plan, nodes: nodes.map((node) => plan.nodes.find((each) => each.node === node) ?? { node, roles }) };
}
