/** The versions of machines whose code a node has, and the decision which of them the cluster runs next. */
import { utf8, type DueHost, type NodeFacts } from "@synod/replica/internal";
import { crc32c } from "@synod/wire";
import type { MachineDefinition } from "./definition.ts";

export class Versions {
  /** For each name, the definitions from the newest to the oldest. */
  readonly #byName = new Map<string, readonly MachineDefinition[]>();

  constructor(definitions: readonly MachineDefinition[]) {
    for (const newest of definitions) {
      const chain = [];
      for (let each: MachineDefinition | undefined = newest; each; each = each.previous) chain.push(each);
      this.#byName.set(newest.name, chain);
    }
  }

  get names(): Iterable<string> {
    return this.#byName.keys();
  }

  /** What a node tells the others in its greeting. */
  get facts(): NodeFacts {
    const machines = [...this.#byName.values()].flat().map(({ name, version }) => factOf(name, version));
    return { machines };
  }

  find(name: string, version: number): MachineDefinition | undefined {
    return this.#byName.get(name)?.find((each) => each.version === version);
  }

  /**
   * The version that follows the running one, if all members have it and none is down, because an operator may be
   * returning that node to the old code. A new machine begins with the newest version that all have.
   *
   * @param running 0 for a new machine
   */
  next(name: string, running: number, members: DueHost["members"]): MachineDefinition | undefined {
    if (running > 0 && members.some(isDown)) return undefined;
    const candidates = this.#byName.get(name)?.filter(({ previous }) => running === 0 || previous?.version === running);
    return candidates?.find(({ version }) => members.length > 0 && members.every((facts) => has(facts, name, version)));
  }

  /** Why the cluster does not run a version yet. */
  whyNot(name: string, version: number, members: DueHost["members"]): string {
    const lacking = members.filter((facts) => !has(facts, name, version));
    const failing = members.find((facts) => hasFailed(facts, name, version));
    if (failing !== undefined)
      return `it has failed to begin on node ${failing["node"]}; restart that node with the correction`;
    const down = members.find(isDown);
    if (down !== undefined && lacking.every(isDown)) return `node ${down["node"]} is down; start it, or remove it`;
    if (lacking.length === 0) return "it is about to begin; try again";
    if (lacking.includes(undefined))
      return "a machine begins only when all members have been connected; start them all";
    const nodes = lacking.flatMap((facts) => (isDown(facts) ? [] : (facts?.["node"] ?? []))).join(" and ");
    return `${nodes === "" ? "a node" : `node ${nodes}`} lacks its code; add it to the option machines of all nodes`;
  }
}

function isDown(facts: NodeFacts | undefined): boolean {
  return facts?.["isDown"] === true;
}

export function factOf(name: string, version: number): string {
  return `${name} ${version}`;
}

/** Whether a node with these facts has the code of a version. */
function has(facts: NodeFacts | undefined, name: string, version: number): boolean {
  const machines = facts?.["machines"];
  return Array.isArray(machines) && machines.includes(factOf(name, version));
}

/** Whether `initial` or `migrate` of a version has failed on a node with these facts. */
export function hasFailed(facts: NodeFacts | undefined, name: string, version: number): boolean {
  const failed = facts?.["failed"];
  return Array.isArray(failed) && failed.includes(factOf(name, version));
}

/** A checksum of the source code of functions. It only helps to explain why replicas differ. */
export function fingerprintOf(functions: readonly unknown[]): number {
  return crc32c(utf8(functions.map(String).join("\n")));
}
