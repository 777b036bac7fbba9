/** The metrics that etcd's dashboards and alerts use (`contrib/mixin`), followed by those of Synod. */
import type { CallCounts, MemberState, MethodCounts } from "@synod/etcd/internal";
import { metrics } from "../observe/metrics.ts";
import { fieldOf, only, type Metric, type Sample } from "../observe/metrics/metric.ts";
import { histogramOf } from "../observe/metrics/storage.ts";
import type { Probed } from "./probes.ts";

export interface Measured {
  readonly state: MemberState;
  readonly calls: CallCounts;
  readonly probes: readonly Probed[];
}

type Read = Metric["read"];

const metricOf =
  (type: Metric["type"]) =>
  (name: string, help: string, value: number | readonly Sample[] | Read): Metric => {
    const read = typeof value === "function" ? value : () => (typeof value === "number" ? only(value) : value);
    return { name, type, help, read };
  };
const gauge = metricOf("gauge");
const counter = metricOf("counter");
const histogram = metricOf("histogram");

export function metricsFor(measured: Measured): readonly Metric[] {
  return [
    ...serverMetrics(measured),
    ...diskMetrics(measured),
    ...peerMetrics(measured),
    ...callMetrics(measured),
    ...metrics,
  ];
}

/** The methods that go through the log, and the codes with which they end if the log has not taken them in time. */
const writes = ["Put", "DeleteRange", "Txn", "Compact", "LeaseGrant", "LeaseRevoke"];
const lostCodes = ["Unavailable", "DeadlineExceeded", "Unknown"];

function serverMetrics({ state, calls }: Measured): readonly Metric[] {
  const writing = calls.methods.filter(({ method }) => writes.includes(method));
  const failed = sum(writing.flatMap(({ handled }) => lostCodes.map((code) => handled.get(code) ?? 0)));
  const pending = sum(writing.map(({ started, handled }) => started - sum([...handled.values()])));
  const leads: Read = (seen) =>
    fieldOf("proposer", "leader")(seen).map(({ value }) => ({ value: Number(value === Number(seen.about.node)) }));
  return [
    gauge("etcd_server_has_leader", "1 if this member reaches a leader.", Number(state.leader !== 0n)),
    gauge("etcd_server_is_leader", "1 if this member leads.", leads),
    counter("etcd_server_leader_changes_seen_total", "Elections with a winner.", fieldOf("proposer", "leaderships")),
    gauge("etcd_server_proposals_committed_total", "The last chosen slot.", fieldOf("proposer", "commitPoint")),
    gauge("etcd_server_proposals_applied_total", "The last applied slot.", fieldOf("learner", "delivered")),
    gauge("etcd_server_proposals_pending", "Writes of this member's clients that wait for their answer.", pending),
    counter("etcd_server_proposals_failed_total", "Such writes that ended without an answer of the log.", failed),
  ];
}

function diskMetrics({ state: { quotaBytes, storedBytes } }: Measured): readonly Metric[] {
  // The quota is 0 if the store has not answered. Alerts divide by it.
  const known = (value: number): readonly Sample[] => only(quotaBytes > 0 ? value : undefined);
  return [
    gauge("etcd_server_quota_backend_bytes", "The quota of the store.", known(quotaBytes)),
    gauge("etcd_mvcc_db_total_size_in_bytes", "The size of the store with its history.", known(storedBytes)),
    gauge(
      "etcd_mvcc_db_total_size_in_use_in_bytes",
      "The same, because the store has no unused space.",
      known(storedBytes),
    ),
    histogram("etcd_disk_wal_fsync_duration_seconds", "Syncs of the log.", ({ threads }) =>
      threads.flatMap(({ syncs: { acceptor } }) => (acceptor ? histogramOf({}, acceptor) : [])),
    ),
    histogram("etcd_disk_backend_commit_duration_seconds", "Syncs of the store's snapshots.", ({ threads }) =>
      threads.flatMap(({ snapshotSyncs }) => (snapshotSyncs ? histogramOf({}, snapshotSyncs) : [])),
    ),
  ];
}

function peerMetrics({ probes }: Measured): readonly Metric[] {
  const traffic =
    (label: string, field: "sentBytes" | "receivedBytes"): Read =>
    ({ threads }) =>
      probes.flatMap(({ id, node }) =>
        threads
          .flatMap(({ network }) => only(network?.byNode?.[node]?.[field]))
          .map(({ value }) => ({ value, labels: { [label]: id } })),
      );
  const failures = probes.map(({ id, failures: value }) => ({ value, labels: { To: id } }));
  const roundTrips = probes.flatMap(({ id, roundTrips: times }) => histogramOf({ To: id }, times));
  return [
    counter("etcd_network_peer_sent_bytes_total", "Bytes sent to a member.", traffic("To", "sentBytes")),
    counter(
      "etcd_network_peer_received_bytes_total",
      "Bytes received from a member.",
      traffic("From", "receivedBytes"),
    ),
    counter("etcd_network_peer_sent_failures_total", "Probes that a member has not answered.", failures),
    histogram("etcd_network_peer_round_trip_time_seconds", "The time until a member answers a probe.", roundTrips),
  ];
}

/** These wait for another client, or hash a password. Their durations would fire etcd's alert `etcdGRPCRequestsSlow` in a healthy cluster. */
const slowByDesign = ["Lock", "Campaign", "Authenticate", "UserAdd", "UserChangePassword"];

function callMetrics({ calls }: Measured): readonly Metric[] {
  const labelsOf = ({ service, method, type }: MethodCounts) => ({
    grpc_method: method,
    grpc_service: service,
    grpc_type: type,
  });
  const started = calls.methods.map((each) => ({ value: each.started, labels: labelsOf(each) }));
  const handled = calls.methods.flatMap((each) =>
    Array.from(each.handled, ([code, value]) => ({ value, labels: { grpc_code: code, ...labelsOf(each) } })),
  );
  const durations = calls.methods
    .filter((each) => each.started > 0 && !slowByDesign.includes(each.method))
    .flatMap((each) => histogramOf(labelsOf(each), each.durations, calls.boundsSeconds));
  return [
    counter("etcd_network_client_grpc_received_bytes_total", "Bytes of requests.", calls.receivedBytes),
    counter("etcd_network_client_grpc_sent_bytes_total", "Bytes of answers.", calls.sentBytes),
    counter("grpc_server_started_total", "Calls that have begun.", started),
    counter("grpc_server_handled_total", "Calls that have ended.", handled),
    histogram("grpc_server_handling_seconds", "The duration of calls that should be fast.", durations),
  ];
}

function sum(numbers: readonly number[]): number {
  return numbers.reduce((total, each) => total + each, 0);
}
