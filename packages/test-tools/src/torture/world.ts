/** The tested cluster: its machines, the network between them, and the connection of the clients. */
import { connect, type RemoteCluster } from "@synod/client";
import { addNode } from "@synod/node/init";
import * as Effect from "effect/Effect";
import type * as Scope from "effect/Scope";
import { mkdir } from "node:fs/promises";
import { join } from "node:path";
import { createSecureContext, type SecureContext } from "node:tls";
import type { ProgramError } from "@synod/cli/failure";
import { attempt } from "./attempt.ts";
import { Machine, type MachineNode } from "./machine.ts";
import { isIsolated } from "./network/isolation.ts";
import { openLoopback } from "./network/loopback.ts";
import { openNamespaces } from "./network/namespaces.ts";
import type { Network } from "./network/network.ts";
import { configured, planNodes, planPeers } from "./plans.ts";
import { mountSmallDisk } from "./small-disk.ts";
import { bankFile } from "./tables/bank.ts";
import { Turns } from "./turns.ts";

export interface World {
  readonly network: Network;
  /** Whether the nodes were started with `--peers`. */
  readonly hasPeers: boolean;
  /** The size of the ballast in the tables; 0 in a run without tables. */
  readonly ballastBytes: number;
  /** The folder of the continuous backup, if the nodes write one. */
  readonly backup: string;
  /** The machines whose nodes are members. */
  readonly machines: readonly Machine[];
  /** A machine that has a node only sometimes. */
  readonly spare: Machine;
  readonly cluster: RemoteCluster;
  /** The certificates of the clients. */
  readonly tls: SecureContext | undefined;
  /** Makes changes of the members one after the other. */
  readonly changes: Turns;
  /** Creates a new node on an empty machine, as `synod certificate node` does. Resolves with its number. */
  settle(machine: Machine): Promise<number>;
}

interface WorldSettings {
  readonly nodes: number;
  readonly etcd: boolean;
  readonly peers: boolean;
  readonly ballastBytes: number;
  readonly hasBackup: boolean;
}

/** How long to wait for the start of the nodes, in milliseconds. On a small machine, the processes delay each other. */
const startMs = 120_000;

export const openWorld = Effect.fnUntraced(function* (
  folder: string,
  { nodes, etcd: servesEtcd, peers: hasPeers, ballastBytes, hasBackup }: WorldSettings,
): Effect.fn.Return<World, ProgramError, Scope.Scope> {
  const numbers = Array.from({ length: nodes + 1 }, (_, index) => index + 1);
  const network = yield* isIsolated ? openNamespaces(folder, numbers) : openLoopback(folder, numbers);
  const unmounts: (() => Promise<unknown>)[] = [];
  yield* Effect.addFinalizer(() =>
    Effect.promise(async () => void (await Promise.all(unmounts.map((each) => each())))),
  );
  const backup = join(folder, "backup");
  if (hasBackup) yield* attempt(() => mkdir(backup));
  const flags = [...(ballastBytes > 0 ? ["--machines", bankFile] : []), ...(hasBackup ? ["--backup", backup] : [])];
  const all = yield* Effect.forEach(numbers, (number) =>
    Effect.acquireRelease(
      Effect.sync(() => new Machine(number, network, flags)),
      (machine) => Effect.promise(() => machine.stop()),
    ),
  );
  const spare = all.at(-1);
  const machines = all.slice(0, -1);
  if (spare === undefined) return yield* Effect.die(new RangeError("no machines"));
  const moveIn = async (machine: Machine, tenant: MachineNode): Promise<void> => {
    if (network.isAlone) unmounts.push(await mountSmallDisk(join(tenant.folder, "data"), ballastBytes));
    machine.settle({ ...tenant, etcd: servesEtcd ? tenant.etcd : undefined });
  };

  const dir = join(folder, "nodes");
  const addresses = yield* attempt(() => Promise.all(machines.map(({ number }) => network.settle(number))));
  const { tenants, client: settings } = yield* (hasPeers ? planPeers : planNodes)(dir, addresses);
  yield* attempt(async (signal) => {
    for (const [index, tenant] of tenants.entries()) await moveIn(machines[index] ?? spare, tenant);
    await Promise.all(machines.map((machine) => machine.start(signal)));
  });

  const cluster = yield* Effect.acquireRelease(
    attempt(() => connect({ ...settings, deadlineMs: startMs })),
    (opened) => Effect.promise(() => opened.close()),
  );
  yield* attempt(async () => {
    using client = cluster.client();
    await client.put("ready", "", { deadlineMs: startMs });
  });

  let latest = nodes;
  const settle = async (machine: Machine): Promise<number> => {
    latest += 1;
    const node = latest;
    const address = await network.settle(machine.number);
    const { folder: own } = await Effect.runPromise(addNode(dir, node, address.host));
    await moveIn(machine, configured({ node, folder: own }, address));
    return node;
  };
  const keys = settings.tls;
  const tls =
    keys === "plain" ? undefined : createSecureContext({ ca: keys.authority, cert: keys.certificate, key: keys.key });
  return { network, hasPeers, ballastBytes, backup, machines, spare, cluster, tls, changes: new Turns(), settle };
});
