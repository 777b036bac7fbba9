/** Renews the leases of an instance while its event loop is blocked. It is connected to the cluster only then. */
import { MachineCalls } from "@synod/calls/internal";
import { performance } from "node:perf_hooks";
import { setTimeout } from "node:timers/promises";
import { parentPort, workerData } from "node:worker_threads";
import { Connection } from "../session/connection.ts";
import { ClientNetwork, type NetworkSettings } from "./network.ts";
import { blocksOf, isHolding } from "./loop-beat.ts";
import type { StandInSettings } from "./stand-in.ts";

/** The lease of a run has at least 2.4 s left when a block begins. Connecting must fit into the rest. */
const blockedMs = 500;
/** An endless loop must not hold its jobs and runs for ever. */
const deadMs = 600_000;
const renewMs = 250;
/** After a long block, the instance must connect again before it can renew its leases itself. */
const afterBlockMs = 4000;

const { instance, machine, beat, network: first }: StandInSettings = workerData;
let settings = first;
let neededUntilMs = 0;
let renewing: Promise<void> | undefined;

const isNeeded = (): boolean => performance.now() < neededUntilMs;

async function renewWhileNeeded(): Promise<void> {
  while (isNeeded()) {
    try {
      await renewWith(settings);
    } catch (failure) {
      // A failure that comes long after a short block has done no harm.
      if (isNeeded()) parentPort?.postMessage(String(failure));
      await setTimeout(renewMs);
    }
  }
  renewing = undefined;
}

/** Returns early when the addresses or keys have changed. */
async function renewWith(used: NetworkSettings): Promise<void> {
  const network = await ClientNetwork.open(used);
  const connection = new Connection({ access: network.access, ...network.newPlace(() => network.close()) });
  try {
    connection.start();
    const calls = new MachineCalls({ ...machine, errors: {} }, connection.session.stayAtLeader());
    while (isNeeded() && used === settings) {
      if (isHolding(beat)) await calls.command("keepAlive", instance);
      await setTimeout(renewMs);
    }
  } finally {
    connection.close();
  }
}

parentPort?.on("message", (network: NetworkSettings) => (settings = network));
for await (const _ of blocksOf(beat, blockedMs, deadMs)) {
  neededUntilMs = performance.now() + afterBlockMs;
  renewing ??= renewWhileNeeded();
}
