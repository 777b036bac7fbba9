/** What happens in a run of machines besides calls and faults: an upgrade node by node, and timers that must run before the end. */
import { microsecondsPerMillisecond as ms } from "../base/clock.ts";
import type { Fault } from "../faults/fault.ts";
import type { Setting } from "../protocol.ts";
import type { Executions } from "./executions.ts";
import type { WallClocks } from "./wall-clocks.ts";

/** How long a node is down for its upgrade. */
const restartMs = 30;

export interface Upgrade {
  /** Whether a node that starts now has the new code. */
  isUpgraded(node: number): boolean;
  restarts(): readonly Omit<Fault, "index">[];
}

/** @param nodes the first members; later ones have the new code */
export function upgradeOf(
  { now }: Setting,
  nodes: () => readonly number[],
  { firstMs, everyMs }: { readonly firstMs: number; readonly everyMs: number },
): Upgrade {
  const timeOf = (node: number): number => (firstMs + everyMs * (node - 1)) * ms;
  return {
    isUpgraded: (node) => !nodes().includes(node) || now() >= timeOf(node),
    restarts: () =>
      nodes().map((node) => ({
        name: "node-kill",
        at: timeOf(node),
        microseconds: restartMs * ms,
        nodes: [node],
        amount: 0,
      })),
  };
}

/** Returns a function that names a timer that must still run. These are the timers that wait when it is first called. */
export function awaitingTimers({ machines }: Executions, clocks: WallClocks): () => string | undefined {
  let awaited: readonly { readonly machine: string; readonly id: number; readonly command: string }[] | undefined;
  return () => {
    awaited ??= [...machines].flatMap(([machine, [, { byId }]]) =>
      [...byId].filter(([, { at }]) => clocks.leapTo(at)).map(([id, { command }]) => ({ machine, id, command })),
    );
    const timer = awaited.find(({ machine, id }) => machines.get(machine)?.[1].byId.has(id));
    return timer && `a timer for ${timer.command} has not run`;
  };
}
