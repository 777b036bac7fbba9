/** Faults after which a peer must replace its node without any command. */
import { membersOf } from "@synod/client/internal/prompt";
import { globSync } from "node:fs";
import { open, readdir, readFile, rm } from "node:fs/promises";
import { join } from "node:path";
import type { Machine } from "../machine.ts";
import { until } from "../until.ts";
import type { World } from "../world.ts";
import type { Fault } from "./fault.ts";

export const wipe = lossOfData("a peer is killed, wiped and started again, and must replace its node", empty);

/** The folder itself may be a mounted disk. */
export async function empty(data: string): Promise<void> {
  for (const name of await readdir(data)) await rm(join(data, name), { recursive: true, force: true });
}

export const damage = lossOfData(
  "the newest file of a peer's log is damaged, and the peer must replace its node",
  async (data, node) => {
    const files = globSync(`node-${node}/**/acceptor/log/*.log`, { cwd: data });
    const newest = files.toSorted().at(-1);
    if (newest === undefined) throw new Error(`node ${node} has no log in ${data}`);
    await using file = await open(join(data, newest), "r+");
    // Damage at the end would look like a write that was never acknowledged.
    await file.write("damaged", 0);
  },
);

function lossOfData(about: string, lose: (data: string, node: number) => Promise<void>): Fault {
  return {
    about,
    machines: 1,
    impossible: ({ hasPeers }) => (hasPeers ? undefined : "only a run with --peers has this fault"),
    async begin(world, [machine], signal) {
      // Three nodes do not survive two lost disks. So the next one is lost only after the last node was replaced.
      await world.changes.run(async () => {
        if (signal.aborted) return;
        const old = await nodeOf(world, machine);
        await machine.whileDown(() => lose(dataOf(machine), old));
        await healed(world, machine, old, signal);
      });
      return async () => undefined;
    },
  };
}

/** Starts the peer, and resolves when a new node of it has taken the place of the old one. */
export async function healed({ cluster, machines }: World, machine: Machine, old: number, signal: AbortSignal) {
  await machine.start(signal);
  await until(
    `the peer to replace its node ${old}`,
    async () => {
      const members = membersOf((await cluster.status()).roles) ?? [];
      return members.length === machines.length && !members.includes(old);
    },
    signal,
  );
}

export async function nodeOf({ hasPeers }: World, machine: Machine): Promise<number> {
  if (!hasPeers) return machine.tenant?.node ?? 0;
  return Number(Object(JSON.parse(await readFile(join(dataOf(machine), "peer.json"), "utf8"))).node);
}

export function dataOf({ tenant, number }: Machine): string {
  if (tenant === undefined) throw new RangeError(`machine ${number} has no node`);
  return join(tenant.folder, "data");
}
