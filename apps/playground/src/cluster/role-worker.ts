/** The Web Worker of a role. It uses the same host and driver as a thread of Node. */
import { multi, type RunnableProtocol } from "@synod/actors/multi";
import { Host } from "@synod/driver";
import { addressOf, tickMilliseconds } from "@synod/protocol";
import {
  FileLog,
  FileSnapshots,
  MemoryLog,
  MemorySnapshots,
  newMemoryLogArea,
  newMemorySnapshotArea,
  type Log,
  type SnapshotStore,
} from "@synod/storage";
import { newStore } from "@synod/store";
import { WebPortTransport } from "@synod/transports/web-port";
import { newCodec } from "@synod/wire";
import { expose } from "comlink";
import { setImmediate } from "../shims/timers.ts";
import type { RoleControl, RoleSettings } from "./control.ts";
import { openDisk } from "./disk.ts";

const transport = new WebPortTransport();
const mebibyte = 1024 * 1024;

/** The time for which the role was busy, and the beginning of the measurement, in milliseconds. */
let busyMs = 0;
let since = performance.now();

function work(job: () => void): void {
  const begun = performance.now();
  job();
  busyMs += performance.now() - begun;
}

let running: { readonly settings: RoleSettings; readonly actor: ReturnType<RunnableProtocol["newActor"]> } | undefined;

interface Storage {
  readonly log: Log;
  readonly openSnapshots: () => SnapshotStore;
}

async function openStorage({ node, role, isDurable }: RoleSettings): Promise<Storage> {
  if (!isDurable) {
    return {
      log: new MemoryLog(newMemoryLogArea()),
      openSnapshots: () => new MemorySnapshots(newMemorySnapshotArea()),
    };
  }
  const owner = `node-${node}-${role}`;
  const files = await openDisk(owner);
  return { log: new FileLog("log", owner, files), openSnapshots: () => new FileSnapshots("snapshots", files) };
}

/** If a role cannot continue, its worker ends with this error, which the page receives. */
function fail(failure: Error): void {
  setImmediate(() => {
    throw failure;
  });
}

const control: RoleControl = {
  async start(settings) {
    const { node, role, configuration } = settings;
    const { log, openSnapshots } = await openStorage(settings);
    const codec = newCodec<{ readonly kind: string }>(multi.layout);
    const host = new Host({
      ...{ transport, codec, group: 0, checksum: false, lends: true },
      route: (address) => address,
      later: (turn) => setImmediate(() => work(turn)),
    });
    const ground = {
      node,
      random: Math.random,
      clock: () => performance.now() / tickMilliseconds,
      newMachine: newStore,
      openSnapshots,
      snapshotBytes: 4 * mebibyte,
      later: (job: () => void) => setImmediate(() => work(job)),
      refused: () => undefined,
      machineFailed: fail,
      removed: () => undefined,
      clockApart: () => undefined,
    };
    const actor = multi.newActor(role, configuration, ground, {
      ...{ address: addressOf(role, node), host, codec, segmentBytes: 2 * mebibyte, failed: fail },
      log,
    });
    actor.start();
    running = { settings, actor };
    setInterval(() => work(() => host.tick()), tickMilliseconds);
  },
  connect: (endpoint, port) => transport.connect(endpoint, port),
  disconnect: (endpoint) => transport.disconnect(endpoint),
  report() {
    if (running === undefined) return undefined;
    const { settings, actor } = running;
    const { node, role, thread } = settings;
    const address = addressOf(role, node);
    const now = performance.now();
    const utilization = busyMs / Math.max(1, now - since);
    busyMs = 0;
    since = now;
    return { node, role, thread, status: { address, ...actor.status(), utilization } };
  },
};

expose(control);
