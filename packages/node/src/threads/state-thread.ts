/** The script of a node's state thread: the learner with its replica, and the server for clients of etcd. */
import { callsToParent, loadProtocol, MemberFacts, NodeStarts, obeyParent, RunningRoles } from "@synod/actors/internal";
import { AppliedValues } from "@synod/driver/internal";
import type { BackupReport, RevokedKey, StoreWithMachines } from "@synod/node-state/internal";
import { LogTail } from "@synod/replica/internal";
import { StorageError } from "@synod/storage";
import { migrate } from "@synod/store/internal";
import { endpointOfNode } from "@synod/transports/internal/network";
import { MessagePortTransport } from "@synod/transports/message-port";
import Comlink from "comlink";
import { workerData } from "node:worker_threads";
import { dueBackupReport } from "../backup/continuous/due-report.ts";
import { dueKeys } from "../certificates/due-keys.ts";
import { Agreement } from "../network/agreement.ts";
import type { ConsensusCalls, StateControl, StateSettings } from "../thread-calls/calls.ts";
import { LocalNode } from "../thread-calls/local-node.ts";
import { LocalReplica } from "../thread-calls/local-replica.ts";
import { serve, type Closable } from "../thread-calls/service.ts";

const settings: StateSettings = workerData;
const { node, network } = settings;
const protocol = await loadProtocol(settings.protocol);
const consensus = callsToParent<ConsensusCalls>();

const consensusEndpoint = endpointOfNode(node);
const ports = new MessagePortTransport();
ports.connect(consensusEndpoint, settings.path);
const starts = new NodeStarts(network.folder, node);
const facts = new MemberFacts(settings.quota, node, network.isPeer);
if (network.backup !== undefined) facts.own["backup"] = network.backup.target;
const applied = new AppliedValues();
const agreement = new Agreement(applied);
const tail = network.backup && new LogTail(network.backup.tailBytes);
const replica = new LocalReplica((query) => facts.store?.seesOverdue(query) === true);
/** The keys that the consensus thread refuses. */
const revoked = new Map<string, RevokedKey>();
/** Those of them that the replicated state lacks. */
let missingKeys: readonly RevokedKey[] = [];
let backupReport: BackupReport | undefined;
let migrated: Promise<void> | undefined;
let server: Closable | undefined;

const thread = new RunningRoles({
  protocol,
  paths: { transport: ports, checksum: false, route: () => consensusEndpoint },
  starts,
  facts,
  pushes: replica.pushes,
  applied(slot, value) {
    applied.add(slot, value);
    tail?.add(slot, value, facts.revision, Date.now());
    const date = tail && facts.store?.lastDate;
    if (date?.slot === slot) tail?.date(date.revision, date.atMs);
  },
  members(members, absent, highest) {
    facts.setMembers(members, absent);
    void consensus.setMembers(members, absent, highest);
  },
  notify: (_, message) => void consensus.notify(message),
});
const local = new LocalNode(settings, thread, consensus, replica);

/** Resolves when this replica has the conversion. That needs no majority if the node's own log has it already. */
async function migrateStore(): Promise<void> {
  if (network.access.unordered === true || facts.migration.length === 0) return;
  using connection = local.connect();
  const { session } = connection;
  const options = { deadlineMs: Infinity };
  const converted = Promise.withResolvers<void>();
  const unfollow = replica.follow(() => (facts.migration.length === 0 && converted.resolve(), false));
  const proposed = migrate(
    (write, read) => session.query(write, read, options),
    (write, read) => session.command(write, read, options),
  ).catch((failure: unknown) => {
    const message = `the store could not be converted to this release: ${String(failure)}`;
    if (!connection.isClosed) void consensus.notify({ kind: "machine", role: "learner", message });
    return converted.promise;
  });
  await Promise.race([converted.promise, proposed]);
  unfollow();
}

/** A learner that starts again has a new store. */
function proposeIn(store: StoreWithMachines): void {
  store.dueOfNode ??= (host) => [
    ...dueKeys(store.revoked, missingKeys),
    ...dueBackupReport(store.backup, backupReport, host?.members ?? []),
  ];
}

/** The replicated state has a copy of the revoked keys, so that backups have them. Returns those that only this copy has. */
function reconcileRevoked(fresh: readonly RevokedKey[]): readonly RevokedKey[] {
  for (const each of fresh) revoked.set(each.key, each);
  const { store } = facts;
  if (store === undefined) return [];
  const replicated = store.revoked;
  missingKeys = [...revoked.values()].filter(({ key }) => !replicated.has(key));
  proposeIn(store);
  return [...replicated.values()].filter(({ key }) => !revoked.has(key));
}

obeyParent<StateControl>({
  start: (roles) => thread.start(roles),
  run() {
    facts.changed = () => void consensus.greet(facts.own);
    thread.pulse.start();
    return (migrated = migrateStore());
  },
  exchange(view) {
    facts.others = view.facts;
    local.view = view;
    if (view.start !== starts.latest) starts.reload();
    return { learner: thread.statusOf("learner"), greeting: facts.own, revoked: reconcileRevoked(view.revoked) };
  },
  endRound: (...round) => agreement.endRound(...round),
  report: () => thread.report(),
  async snapshot(withRows) {
    if (!("delivered" in thread.statusOf("learner"))) throw new Error("the learner of this node does not run");
    await thread.snapshot(withRows);
  },
  tail(after, minBytes, report) {
    const { store, revision } = facts;
    backupReport = report;
    if (store !== undefined) proposeIn(store);
    const learner = thread.statusOf("learner");
    const { delivered = 0, snapshotSlot = 0, snapshotBytes = 0, settledSlot = 0, rowBytes = 0 } = learner;
    const status = {
      slot: Number(delivered),
      snapshotSlot: Number(snapshotSlot),
      snapshotBytes: Number(snapshotBytes) + (learner["snapshotLacksRows"] === true ? Number(rowBytes) : 0),
      settledSlot: Number(settledSlot),
    };
    const records = tail?.read(after, minBytes);
    const moved = records === undefined ? [] : [records.bytes.buffer as ArrayBuffer];
    return Comlink.transfer({ ...status, revision, backupState: store?.backup, records }, moved);
  },
  async serveEtcd(port) {
    const { service } = await import("../etcd/node-server.ts");
    await migrated;
    server = serve(service, port, local);
  },
  exclude: (where, detail) => thread.exclude(new StorageError("corrupt", where, detail), ["learner"]),
  async close() {
    thread.close();
    // A client may still wait for the answer to its removal of this node.
    await server?.close();
  },
});
