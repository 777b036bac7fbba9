/** Bugs of stores with revisions: leases, reads of ranges, and watches that report every change. */
import { NoQuorum, Timeout } from "@synod/calls/internal";
import { readRange, tellChanges } from "@synod/client/internal/routines";
import { addressOf, type Address } from "@synod/protocol";
import * as multi from "@synod/protocol/multi";
import { Replica, type ReplicaOptions } from "@synod/replica/internal";
import { PatchedRole } from "@synod/stage";
import { encodeRevoke, StoreError } from "@synod/store/internal";
import { ByteReader, ByteWriter } from "@synod/wire";
import type { Fault } from "@synod/world";
import type { Exhibit } from "../exhibit.ts";
import { multiWith } from "../parts/multi.ts";

const options: Exhibit["options"] = { leasesAndTransactions: true, nodes: 3 };

/** A replica whose expired leases are revoked, whether they were renewed since or not. */
function revokingReplica(replicaOptions: ReplicaOptions): Replica {
  const { machine } = replicaOptions;
  const { due } = machine;
  Object.assign(machine, {
    *due() {
      for (const expiry of due?.() ?? []) {
        const write = (command: ByteWriter): void => {
          const expire = new ByteWriter();
          expiry.write(expire);
          const reader = new ByteReader(expire.view(0));
          reader.u8("command kind");
          const low = reader.u32("lease");
          const high = reader.u32("lease");
          encodeRevoke(command, (BigInt(high) << 32n) | BigInt(low));
        };
        yield { ...expiry, write };
      }
    },
  });
  return new Replica(replicaOptions);
}

const endedByAFollower: Exhibit = {
  name: "lease-ended-by-a-follower",
  title: "A node that is behind ends a lease, because by its clock nobody has renewed the lease",
  story:
    "The disk of etcd's leader stood still for some seconds, and the others elected another leader. Clients renewed their " +
    "leases there. The old leader did not know of that yet. By its clock, all leases were over, and it asked the new " +
    "leader to revoke them. The new leader did so. In Synod, only the node of the leader may end a lease, and its command " +
    "names the last renewal that it knows, so that the command has no effect after a later renewal. In this exhibit, " +
    "both rules are missing.",
  source: "etcd-io/etcd issues 12528 (2020) and 15247 (2023)",
  simulation: multiWith({
    replica: revokingReplica,
    proposer: (configuration, node, random, clock) =>
      new PatchedRole(new multi.Proposer(configuration, node, random, { clock }), (status) => {
        let leader: Address | undefined;
        return {
          step(from, message, step, out) {
            if (message.kind === "Heartbeat") leader = from;
            const isDue = message.kind === "Request" && from === addressOf("learner", node);
            if (!isDue || leader === undefined || status().state === "leading") return step(from, message);
            out.send.push({ to: leader, message });
          },
        };
      }),
  }),
  options: { ...options, seconds: 6, faults: ["one-way"] },
};

/** Leadership passes to another node every 1.4 seconds, and a last time just before the end. */
const transfers: readonly Fault[] = [1200, 2600, 4000, 5400, 6800, 7900].map((ms, index) => ({
  index,
  name: "transfer-leader",
  at: ms * 1000,
  microseconds: 0,
  nodes: [],
  amount: 0,
}));

const measuredAnew: Exhibit = {
  name: "lease-measured-anew",
  title: "Only the leader measures the time of leases, so each new leader gives an expired lease its whole time again",
  story:
    "In etcd, a new leader extends all leases to their full time, because the other nodes do not measure it. A lease of an " +
    "hour that nobody renews exists for ever if the leader changes every 50 minutes. Kubernetes' events could pile up that " +
    "way until the storage limit was reached. All nodes must measure the time, from the renewal that they have applied.",
  source: "etcd-io/etcd issue 9888, Leases may be auto-renewed indefinitely due to leader elections (2018)",
  simulation: (() => {
    /** For each node, whether its proposer leads now. */
    const leads = new Map<number, () => boolean>();
    return multiWith({
      proposer: (configuration, node, random, clock) =>
        new PatchedRole(new multi.Proposer(configuration, node, random, { clock }), (status) => {
          leads.set(node, () => status().state === "leading");
          return {};
        }),
      replica(replicaOptions) {
        const replica = new Replica(replicaOptions);
        const due = replica.due.bind(replica);
        replica.due = (now) => (leads.get(replicaOptions.node)?.() === true ? due(now) : undefined);
        return replica;
      },
    });
  })(),
  options: { ...options, nodes: 5, seconds: 8, membersChange: true, schedule: transfers },
};

/** How long a client waits for the next change before it connects again, in milliseconds. */
const patienceMs = 1500;

const continuedAtThePresent: Exhibit = {
  name: "watch-continued-at-the-present",
  title: "A client whose watch is interrupted continues it after the present revision of the store",
  story:
    "When the connection of a watch broke, etcd's Go client connected again and continued after the last change that it had " +
    "received. If it had received none, it continued after the present revision, and missed the changes in between. " +
    "This client always does that. It shows when the leader changes, because then the client waits in vain for an answer, " +
    "while other clients already write to the next leader.",
  source: "etcd-io/etcd pull request 4564, clientv3: fix current watcher reconnection (2016)",
  simulation: multiWith({
    *tellChanges(asked, parts, signal) {
      const { session } = parts;
      const impatient: typeof session = {
        submitQuery: (encode, decode, resolve, reject, asking) =>
          session.submitQuery(encode, decode, resolve, reject, { ...asking, deadlineMs: patienceMs }),
      };
      for (let { from } = asked; ; from = (yield* parts.revision(signal)) + 1) {
        try {
          return yield* tellChanges({ ...asked, from }, { ...parts, session: impatient }, signal);
        } catch (failure) {
          if (!(failure instanceof Timeout || failure instanceof NoQuorum)) throw failure;
        }
      }
    },
  }),
  options: { ...options, faults: ["node-kill", "partition"] },
};

const continuedAfterCompaction: Exhibit = {
  name: "range-continued-after-compaction",
  title: "When a revision is compacted while a client reads it, the client reads the remaining pages as they are now",
  story:
    "A client reads many keys page by page, all as of the revision of the first page. If that revision is compacted " +
    "meanwhile, the API server of Kubernetes offers to continue with the present state. Keys that were changed together " +
    "then look as if only one of them had changed. Clients that cannot accept this must begin again.",
  source: "kubernetes/kubernetes pull request 67284, apiserver returns continue together with the 410 error (2018)",
  simulation: multiWith({
    readRange: (request, readPage) =>
      readRange(request, function* (page, mayBeBehind) {
        try {
          return yield* readPage(page, mayBeBehind);
        } catch (failure) {
          if (!(failure instanceof StoreError && failure.reason === "compacted")) throw failure;
          return yield* readPage({ ...page, revision: undefined }, mayBeBehind);
        }
      }),
  }),
  options: { ...options, faults: ["delay"] },
};

export const revisionExhibits: readonly Exhibit[] = [
  endedByAFollower,
  measuredAnew,
  continuedAtThePresent,
  continuedAfterCompaction,
];
