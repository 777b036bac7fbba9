/** The script of a worker thread. The supervisor tells it over comlink which roles to run. */
import { addressOf, type Address, type AnyMessage, type NodeRole, type RoleStatus } from "@synod/protocol";
import { AppliedValues, Host } from "@synod/driver/internal";
import { LogTail } from "@synod/machines/internal";
import type { StorageError } from "@synod/storage";
import { MessagePortTransport } from "@synod/transports/message-port";
import { newCodec } from "@synod/wire";
import Comlink from "comlink";
import nodeEndpoint from "comlink/dist/esm/node-adapter.mjs";
import { performance } from "node:perf_hooks";
import { parentPort, threadId, workerData } from "node:worker_threads";
import type { Actor } from "./actor.ts";
import type { NodeMessage, ThreadSettings, WorkerControl, WorkerMessage } from "./control.ts";
import { freshSnapshot } from "./fresh-snapshot.ts";
import { MemberFacts } from "./member-facts.ts";
import { migrateStore } from "./migration.ts";
import { localNodeOf } from "./network/local-node.ts";
import { LocalReplica } from "./network/local-replica.ts";
import type { NodeLink } from "./network/node-link.ts";
import { serve, type Closable } from "./network/service.ts";
import type { NodeNetwork } from "./network/settings.ts";
import { NodeActors, type ThreadParts } from "./node-actors.ts";
import { routes } from "./placement.ts";
import { loadProtocol } from "./protocols/index.ts";
import { Pulse } from "./pulse.ts";

const port = parentPort;
if (port === null) throw new Error("this module runs only as a worker thread of a supervisor");
const settings: ThreadSettings = workerData;

const ports = new MessagePortTransport({ bell: settings.bell });
/** Records the applied commands, to compare them with those of other nodes. */
const applied = settings.network && new AppliedValues();
const backup = settings.network?.backup;
const tail = backup && new LogTail(backup.tailBytes);
const facts = new MemberFacts(settings.quota, settings.network && settings.node, settings.network?.isPeer);
if (backup !== undefined) facts.own["backup"] = backup.target;
const link = settings.network && (await openLink(settings.network));
const transport = link?.transport ?? ports;
const protocol = await loadProtocol(settings.protocol);
const codec = newCodec<AnyMessage>(protocol.layout);
// Sockets and the threads that sign need the event loop.
const restsApart = settings.network === undefined && !settings.signs;
const pulse = new Pulse({
  tick: (ticks) => host.tick(ticks),
  pass: (ticks) => host.pass(ticks),
  quietTicks: () => host.quietTicks,
  isAwaiting: () => host.isAwaiting,
  waiting: restsApart ? ports : undefined,
});
const host: Host<AnyMessage> = new Host<AnyMessage>({
  transport,
  codec,
  group: 0,
  // Only messages that leave the process need a checksum.
  checksum: link !== undefined,
  lends: true,
  route: link === undefined ? routes[settings.placement] : link.route,
  ...(link === undefined ? {} : { admits: (from: Address, message: AnyMessage) => link.admits(from, message) }),
  ...(link?.slow && { drops: link.slow.drops }),
  ...(link === undefined ? {} : { leaves: (to: Address, { kind }: AnyMessage) => link.countSent(to, kind) }),
  // A vote may wait between threads, but the leader needs it at once from another machine.
  ...(link === undefined ? {} : { holds: ({ kind }: AnyMessage) => kind === "Accept" }),
  later: pulse.soon,
  isOverdue: pulse.isOverdue,
});

const replica = new LocalReplica();
const parts: ThreadParts = {
  ...{ protocol, host, pulse, codec, facts },
  starts: link?.starts,
  pushes: link && replica.pushes,
  applied:
    applied &&
    ((slot, value) => {
      applied.add(slot, value);
      tail?.add(slot, value, facts.revision, Date.now());
      const date = tail && facts.store?.lastDate;
      if (date?.slot === slot) tail?.date(date.revision, date.atMs);
    }),
  members: (members, absent, highest) => {
    facts.setMembers(members, absent);
    link?.setMembers(members, absent, highest);
  },
};

/** The nodes that have roles in this thread. There is only one, unless all nodes of the cluster share the thread. */
const nodes = new Map<number, NodeActors>();
const services: Closable[] = [];
let utilization = performance.eventLoopUtilization();
let restedMs = 0;
let migrated: Promise<void> | undefined;

/** The code for the network is loaded only by nodes that have one. */
async function openLink(network: NodeNetwork): Promise<NodeLink> {
  const { NodeLink } = await import("./network/node-link.ts");
  return new NodeLink({
    ...network,
    node: settings.node,
    protocol: settings.protocol,
    host: { send: (from, to, message) => host.send(from, to, message), flush: () => host.flush() },
    facts,
    notify: (message) => notify(settings.node, message),
    statusOf,
    ...(applied && { applied }),
    outdated: (failure) => exclude(failure, (role) => !protocol.forgetful.includes(role)),
    differs: (failure) => exclude(failure, () => true),
  });
}

/** A cluster in one process converts its store through a client of its own. */
async function migrate(): Promise<void> {
  const { node, network } = settings;
  if (link === undefined || network === undefined) return;
  link.isMigrating = true;
  const leader = (): number => Number(statusOf("proposer")["leader"] ?? 0);
  await migrateStore(host, { node, access: network.access, commands: () => facts.migration, leader });
  link.isMigrating = false;
}

function statusOf(role: NodeRole): RoleStatus {
  return (
    nodes
      .get(settings.node)
      ?.actors.find((actor) => actor.role === role)
      ?.status() ?? {}
  );
}

function runningLearners(): readonly Actor[] {
  return [...nodes.values()].flatMap(({ actors }) => actors.filter(({ role }) => role === "learner"));
}

function exclude(failure: StorageError, mustStop: (role: NodeRole) => boolean): void {
  for (const node of nodes.values()) node.exclude(failure, mustStop);
}

function notify(node: number, message: WorkerMessage): void {
  port?.postMessage({ node, message } satisfies NodeMessage);
}

const control: WorkerControl = {
  async start(roles) {
    const node = new NodeActors(roles, parts, (message) => notify(roles.node, message));
    nodes.set(roles.node, node);
    const recoveries = await node.start();
    migrated ??= migrate();
    await link?.open();
    pulse.start();
    return recoveries;
  },
  async retry(node, roles) {
    return (await nodes.get(node)?.retry(roles)) ?? false;
  },
  connect(endpoint, path) {
    ports.connect(endpoint, path);
  },
  disconnect(endpoint) {
    ports.disconnect(endpoint);
  },
  report() {
    const now = performance.eventLoopUtilization();
    const since = performance.eventLoopUtilization(now, utilization);
    const busyMs = since.active - (pulse.restedMs - restedMs);
    utilization = now;
    restedMs = pulse.restedMs;
    const memory = process.memoryUsage();
    return Array.from(nodes, ([node, { actors }]) => ({
      roles: actors.map((actor) => ({
        node,
        role: actor.role,
        thread: threadId,
        status: { address: addressOf(actor.role, node), ...actor.status() },
      })),
      utilization: Math.max(0, busyMs) / Math.max(1, since.active + since.idle),
      busySeconds: (now.active - pulse.restedMs) / 1000,
      sentMessages: host.counters.sentMessages,
      heapBytes: memory.heapUsed,
      bufferBytes: memory.arrayBuffers,
      syncs: Object.fromEntries(actors.map(({ role, syncs }) => [role, syncs?.report()])),
      snapshotSyncs: actors.find(({ role }) => role === "learner")?.snapshotSyncs.report(),
      network: link?.report(),
    }));
  },
  async snapshot() {
    const learners = runningLearners();
    if (learners.length === 0 && link !== undefined) throw new Error("the learner of this node does not run");
    await Promise.all(learners.map((learner) => freshSnapshot(learner, () => runningLearners().includes(learner))));
  },
  tail(after, minBytes, report) {
    const { store } = facts;
    if (store !== undefined) store.backupReport = report;
    const { delivered = 0, snapshotSlot = 0, snapshotBytes = 0, settledSlot = 0 } = statusOf("learner");
    const status = {
      leader: Number(statusOf("proposer")["leader"] ?? 0),
      slot: Number(delivered),
      votedSlot: Number(statusOf("acceptor")["highestSlot"] ?? 0),
      snapshotSlot: Number(snapshotSlot),
      snapshotBytes: Number(snapshotBytes),
      settledSlot: Number(settledSlot),
    };
    const records = tail?.read(after, minBytes);
    const moved = records === undefined ? [] : [records.bytes.buffer as ArrayBuffer];
    return Comlink.transfer({ ...status, revision: facts.revision, record: store?.backup, records }, moved);
  },
  answer(client, text) {
    link?.answer(client, text);
  },
  async accept(port, service) {
    if (service === undefined) return link?.transport.accept(port);
    if (link === undefined) throw new Error("only a node on a network has services");
    await migrated;
    services.push(await serve(service, port, localNodeOf(settings.node, host, link, { statusOf, replica })));
  },
  renew(tls) {
    link?.renew(tls);
  },
  async handOver() {
    await link?.handOver();
  },
  locate(addresses) {
    link?.locate(addresses);
  },
  async stop(node) {
    const stopped = nodes.get(node)?.stop();
    nodes.delete(node);
    await stopped;
  },
  async close() {
    pulse.stop();
    // Syncs in the background end with the thread.
    for (const node of nodes.values()) void node.stop();
    nodes.clear();
    (link ?? transport).close();
    // A client may still wait for the answer to its removal of this node.
    for (const service of services) await service.close?.();
  },
};

Comlink.expose(control, nodeEndpoint(port));
