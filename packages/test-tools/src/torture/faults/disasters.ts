/**
 * Faults after which an operator makes a new cluster. That ends locks and watches, so each happens once, after the last round.
 */
import { membersOf } from "@synod/client/internal/prompt";
import { join } from "node:path";
import { synodCommand } from "../../synod-command.ts";
import type { Machine } from "../machine.ts";
import { killedWithParent, runTool } from "../tools.ts";
import { until } from "../until.ts";
import type { World } from "../world.ts";
import type { Fault } from "./fault.ts";
import { dataOf, empty } from "./healing.ts";
import { needsTables } from "./rows.ts";

/** An entry of `synod backup list --json`. */
interface Listed {
  readonly spans: readonly { readonly to: { readonly revision: number } }[];
}

export const recover: Fault = {
  about: "all nodes are killed, one is wiped, and `synod recover` makes a new cluster from the others",
  machines: 1,
  impossible: needsTables,
  isDisaster: true,
  async begin(world, [lost], signal) {
    await Promise.all(world.machines.map((machine) => machine.kill()));
    await empty(dataOf(lost));
    const survivors = world.machines.filter((machine) => machine !== lost);
    await synod("recover", ...membersFlags(world, lost), ...survivors.flatMap((each) => ["--from", dataOf(each)]));
    return () => startAll(world, lost, signal);
  },
};

export const restore: Fault = {
  about: "all nodes are killed and wiped, and `synod backup restore` makes a new cluster",
  machines: 1,
  impossible: needsTables,
  isDisaster: true,
  losesLastWrites: true,
  async begin(world, [first], signal) {
    const backup = ["--backup", world.backup];
    using client = world.cluster.client();
    // The nodes live until the backup has all writes so far.
    const put = [{ kind: "put", key: "backed up", value: "" }] as const;
    const { revision } = await client.transact({ success: put }, { deadlineMs: 120_000, signal });
    const hasAll = async (): Promise<boolean> => {
      const listed: readonly Listed[] = JSON.parse(await synod("backup", "list", ...backup, "--json"));
      return listed.some(({ spans }) => spans.some(({ to }) => to.revision >= revision));
    };
    await until(`the backup to have revision ${revision}`, hasAll, signal);
    await Promise.all(world.machines.map((machine) => machine.kill()));
    for (const machine of world.machines) await empty(dataOf(machine));
    await synod("backup", "restore", ...backup, ...membersFlags(world, first));
    return () => startAll(world, first, signal);
  },
};

/** One peer begins the new cluster, and the others join it. Nodes with a configuration are all members at once. */
function membersFlags({ hasPeers, machines }: World, first: Machine): readonly string[] {
  if (hasPeers) return first.tenant?.flags ?? [];
  return machines.flatMap(({ tenant }) => (tenant ? ["--config", join(tenant.folder, "node.yaml")] : []));
}

async function startAll({ hasPeers, machines, cluster }: World, first: Machine, signal: AbortSignal): Promise<void> {
  // Otherwise the survivors would go on as the old cluster.
  if (hasPeers) await first.start(signal);
  await Promise.all(machines.map((machine) => machine.start(signal)));
  const isComplete = async (): Promise<boolean> =>
    membersOf((await cluster.status()).roles)?.length === machines.length;
  await until("all nodes to be members of the new cluster", isComplete, signal);
}

function synod(...words: readonly string[]): Promise<string> {
  const [program = "", ...rest] = killedWithParent(synodCommand(...words));
  return runTool(program, ...rest);
}
