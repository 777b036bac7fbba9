/** Faults that change the members, while other faults happen. */
import { ChangeRefused, NoQuorum, Timeout } from "@synod/calls/internal";
import type { Machine } from "../machine.ts";
import type { World } from "../world.ts";
import type { Fault } from "./fault.ts";

const deadlineMs = 20_000;
/** The time limit for a change of members, even if other faults happen in the same round. */
const longestMs = 300_000;

const impossible = ({ hasPeers }: World) => (hasPeers ? "peers change their members themselves" : undefined);

export const replace: Fault = {
  about: "the disk of a node is erased, and a new node replaces it",
  machines: 1,
  impossible,
  async begin(world, [machine], signal) {
    // Three nodes do not survive two lost disks. So the next disk is erased only after the last node was replaced.
    await world.changes.run(() => replaceNode(world, machine, signal));
    return async () => undefined;
  },
};

/** Replaces the node of a machine, whose data is lost, by a new one. */
export async function replaceNode(world: World, machine: Machine, signal: AbortSignal): Promise<void> {
  const old = machine.tenant?.node ?? 0;
  await machine.vacate();
  const node = await world.settle(machine);
  await machine.start(signal);
  await insist((options) => world.cluster.replace(old, node, options), signal);
}

export const grow: Fault = {
  about: "a node is added, and removed",
  machines: 1,
  impossible,
  async begin(world, _machines, signal) {
    const { spare, cluster, changes } = world;
    const node = await changes.run(async () => {
      const joining = await world.settle(spare);
      await spare.start(signal);
      await insist((options) => cluster.add(joining, options), signal);
      return joining;
    });
    return () =>
      changes.run(async () => {
        spare.dismiss();
        await insist((options) => cluster.remove(node, options), signal);
        await spare.vacate();
      });
  },
};

/** Repeats a change until it is made, as an operator would. Repeating it is harmless. */
async function insist(
  change: (options: { readonly deadlineMs: number; readonly signal: AbortSignal }) => Promise<unknown>,
  signal: AbortSignal,
): Promise<void> {
  const since = performance.now();
  while (!signal.aborted) {
    try {
      await change({ deadlineMs, signal });
      return;
    } catch (failure) {
      const passes = failure instanceof ChangeRefused || failure instanceof NoQuorum || failure instanceof Timeout;
      const isLate = performance.now() - since > longestMs;
      if ((!passes || isLate) && !signal.aborted) throw failure;
    }
  }
}
