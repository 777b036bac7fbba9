/** Finds the member that should lead because it has code that this node lacks. So a rolling deploy fails no call. */
import type { Need } from "@synod/machines/internal";
import type { NodeFacts } from "@synod/replica/internal";
import type { MachineData } from "../batches/machine-data.ts";

/** If a handover has not succeeded within this time, the calls are refused for as long. */
const patienceMs = 3000;
/** How long it counts that no member has the code. */
const unmetMs = 250;
const maxUnmet = 10_000;

export interface SuccessorsOptions {
  readonly node: number;
  /** What each member has said about itself. */
  readonly members: () => readonly (NodeFacts | undefined)[];
  readonly nowMs: () => number;
  readonly random: () => number;
}

/** What a node tells the others about its code. */
export function codeFacts(code: readonly Need[]): NodeFacts {
  return { machines: code.map(factOf) };
}

export class Successors {
  readonly #options: SuccessorsOptions;
  #unmet: readonly (Need & { untilMs: number })[] = [];
  /** The first and the last attempt of the present handover. */
  #attempts = { firstMs: -Infinity, lastMs: -Infinity };

  constructor(options: SuccessorsOptions) {
    this.#options = options;
  }

  /** The code that no member can provide. */
  get unmet(): readonly Need[] {
    if (this.#unmet.length > 0) this.#unmet = this.#unmet.filter(({ untilMs }) => untilMs > this.#options.nowMs());
    return this.#unmet;
  }

  /**
   * Returns a member that has the code, or counts the need as unmet. It must also run all present machines that this node runs,
   * because two nodes would otherwise pass the leadership to and fro.
   */
  find(need: Need, ownCode: readonly Need[], data: MachineData): number | undefined {
    const { node, members, random } = this.#options;
    const nowMs = this.#options.nowMs();
    const kept = ownCode.flatMap(({ machine, version }) => {
      const stored = data.summaryOf(machine)?.version ?? Infinity;
      return stored <= version && machine !== need.machine ? { machine, version: stored } : [];
    });
    const able = members().filter(
      (facts) => facts?.["node"] !== node && [need, ...kept].every((each) => has(facts, each)),
    );
    const { firstMs, lastMs } = this.#attempts;
    if (able.length > 0) this.#attempts = { firstMs: nowMs - lastMs > patienceMs / 2 ? nowMs : firstMs, lastMs: nowMs };
    const hasFailed = able.length > 0 && nowMs - this.#attempts.firstMs > patienceMs;
    if (able.length > 0 && !hasFailed) return Number(able[Math.floor(random() * able.length)]?.["node"]);
    // A request waits until all its needs are unmet at once, and finds one of them in each turn.
    for (const earlier of this.#unmet) earlier.untilMs = Math.max(earlier.untilMs, nowMs + unmetMs);
    this.#unmet = [...this.#unmet.slice(-maxUnmet), { ...need, untilMs: nowMs + (hasFailed ? patienceMs : unmetMs) }];
    return undefined;
  }
}

function factOf({ machine, version }: Need): string {
  return `${machine} ${version}`;
}

function has(facts: NodeFacts | undefined, { machine, version }: Need): boolean {
  if (typeof facts?.["node"] !== "number" || facts["isDown"] === true || !Array.isArray(facts["machines"]))
    return false;
  return facts["machines"].some((fact: unknown) => {
    const [name, own] = String(fact).split(" ");
    return name === machine && Number(own) >= version;
  });
}
