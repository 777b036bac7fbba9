/**
 * The requests of clients, their answers, and open connections.
 */
import type { Observation } from "../observer.ts";
import type { NetworkReport } from "../../network/traffic.ts";
import { either, fieldOf, labelled, only, type Metric, type Sample } from "./metric.ts";

/** Reads the report of the thread with the sockets. */
function ofNetwork(read: (network: NetworkReport) => number | readonly Sample[]): Metric["read"] {
  return ({ threads }: Observation) =>
    threads.flatMap(({ network }) => {
      if (network === undefined) return [];
      const told = read(network);
      return typeof told === "number" ? [{ value: told }] : told;
    });
}

export const clientMetrics: readonly Metric[] = [
  {
    name: "synod_clients",
    type: "gauge",
    help: "Clients that are connected to the node.",
    read: ofNetwork(({ clients }) => clients),
  },
  {
    name: "synod_sessions",
    type: "gauge",
    help: "Sessions of clients that the state machine remembers.",
    read: fieldOf("learner", "sessions"),
  },
  {
    name: "synod_client_requests_total",
    type: "counter",
    help: "Batches of clients by kind: write, read (also for late writes), stale_read, send, follow, members or transfer.",
    read: ofNetwork(({ asked }) =>
      labelled("kind", {
        write: asked.Request,
        read: asked.Read,
        stale_read: asked.StaleRead,
        send: asked.Publish,
        follow: asked.Follow,
        members: asked.Reconfigure,
        transfer: asked.Transfer,
      }),
    ),
  },
  {
    name: "synod_client_refusals_total",
    type: "counter",
    help: "Refused requests, by reason: overloaded, not_leader or no_quorum. Clients retry automatically.",
    read: ofNetwork(({ denied }) =>
      labelled("reason", { overloaded: denied.Overloaded, not_leader: denied.Redirect, no_quorum: denied.NoQuorum }),
    ),
  },
  {
    name: "synod_request_queue_bytes",
    type: "gauge",
    help: "Bytes of requests that wait at the leader for a free slot.",
    read: either(fieldOf("proposer", "queuedBytes"), fieldOf("learner", "queuedBytes")),
  },
  {
    name: "synod_commands_total",
    type: "counter",
    help: "Commands and queries that the node's state machine has run, except reads that its etcd server makes directly.",
    read: fieldOf("learner", "commands"),
  },
];

export const networkMetrics: readonly Metric[] = [
  {
    name: "synod_connected_nodes",
    type: "gauge",
    help: "Other nodes that are connected to this one.",
    read: ofNetwork(({ connectedNodes }) => connectedNodes.length),
  },
  {
    name: "synod_different_nodes",
    type: "gauge",
    help: "Other nodes that have applied different commands in the same slots.",
    read: ofNetwork(({ differentNodes }) => differentNodes.length),
  },
  {
    name: "synod_refused_connections_total",
    type: "counter",
    help: "Refused or failed connections, by reason: identity, mismatch, version, malformed, busy, elsewhere, failed.",
    read: ofNetwork(({ refused }) => labelled("reason", refused)),
  },
  {
    name: "synod_certificate_end_timestamp_seconds",
    type: "gauge",
    help: "The end of the node's certificate, in seconds since 1970; only with TLS.",
    read: ({ certificateEnds }) => only(certificateEnds === undefined ? undefined : certificateEnds / 1000),
  },
  {
    name: "synod_authority_end_timestamp_seconds",
    type: "gauge",
    help: "The end of the authority that signed that certificate, in seconds since 1970; only with TLS.",
    read: ({ authorityEnds }) => only(authorityEnds && authorityEnds / 1000),
  },
  {
    name: "synod_network_sent_bytes_total",
    type: "counter",
    help: "Bytes of frames sent to nodes and clients.",
    read: ofNetwork(({ sentBytes }) => sentBytes),
  },
  {
    name: "synod_network_received_bytes_total",
    type: "counter",
    help: "Bytes of frames received from nodes and clients.",
    read: ofNetwork(({ receivedBytes }) => receivedBytes),
  },
  {
    name: "synod_network_queue_bytes",
    type: "gauge",
    help: "Sent bytes that their receivers have not confirmed yet. An idle node has some kilobytes.",
    read: ofNetwork(({ queuedBytes }) => queuedBytes),
  },
  {
    name: "synod_network_dropped_frames_total",
    type: "counter",
    help: "Dropped frames: the receiver was not connected, or too many bytes were waiting for it.",
    read: ofNetwork(({ droppedFrames }) => droppedFrames),
  },
];
