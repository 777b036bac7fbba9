/** Metrics of the leader and the progress of the log. */
import { whyNotReady } from "../readiness.ts";
import { lagOf, statusOf } from "../statuses.ts";
import { either, fieldOf, only, type Metric } from "./metric.ts";

export const slotMetrics: readonly Metric[] = [
  {
    name: "synod_ready",
    type: "gauge",
    help: "1 when the node can serve, as reported by /readyz; otherwise 0.",
    read: (seen) => only(whyNotReady(seen) === undefined ? 1 : 0),
  },
  {
    name: "synod_is_leader",
    type: "gauge",
    help: "1 when the node leads, otherwise 0.",
    read: (seen) => {
      const { state } = statusOf(seen, "proposer");
      return only(state === undefined ? undefined : state === "leading" ? 1 : 0);
    },
  },
  {
    name: "synod_known_leader",
    type: "gauge",
    help: "The node that this node considers the leader; 0 for none.",
    read: fieldOf("proposer", "leader"),
  },
  {
    name: "synod_ballot",
    type: "gauge",
    help: "The highest ballot that the node knows.",
    read: fieldOf("proposer", "ballot"),
  },
  {
    name: "synod_leaderships_total",
    type: "counter",
    help: "The number of elections with a winner since the node started.",
    read: fieldOf("proposer", "leaderships"),
  },
  {
    name: "synod_view",
    type: "gauge",
    help: "The number of the node's current or last view, which grows with each change; only with derecho.",
    read: fieldOf("learner", "membership"),
  },
  {
    name: "synod_has_lease",
    type: "gauge",
    help: "1 if the node has a lease, with which it answers reads alone; only with leased reads.",
    read: fieldOf("proposer", "hasLease"),
  },
  {
    name: "synod_leased_reads_total",
    type: "counter",
    help: "Batches of reads that were answered with a lease; only with leased reads.",
    read: fieldOf("proposer", "leasedReads"),
  },
  {
    name: "synod_clocks_apart",
    type: "gauge",
    help: "Nodes whose clocks run too fast for leases, compared with the leader's clock. The lease does not rely on them.",
    read: (seen) => {
      const { clocksApart } = statusOf(seen, "proposer");
      return only(clocksApart === undefined ? undefined : String(clocksApart).split(",").filter(Boolean).length);
    },
  },
  {
    name: "synod_stale_reads_total",
    type: "counter",
    help: "Batches of reads that the node's own replica answered: reads with staleMs that needed no wait.",
    read: fieldOf("learner", "staleReads"),
  },
  {
    name: "synod_members",
    type: "gauge",
    help: "Nodes that are members of the cluster.",
    read: (seen) => {
      const members = statusOf(seen, "proposer")["members"] ?? statusOf(seen, "learner")["members"];
      return only(members === undefined ? undefined : String(members).split(",").length);
    },
  },
  {
    name: "synod_chosen_slot",
    type: "gauge",
    help: "The last slot up to which the node knows all slots to be chosen.",
    read: either(fieldOf("proposer", "commitPoint"), fieldOf("learner", "known")),
  },
  {
    name: "synod_accepted_slot",
    type: "gauge",
    help: "The highest slot in which the node's acceptor has voted.",
    read: fieldOf("acceptor", "highestSlot"),
  },
  {
    name: "synod_applied_slot",
    type: "gauge",
    help: "The last slot that the node's state machine has applied.",
    read: fieldOf("learner", "delivered"),
  },
  {
    name: "synod_lag_slots",
    type: "gauge",
    help: "Chosen slots that the node has not applied yet.",
    read: (seen) => only(lagOf(seen)),
  },
  {
    name: "synod_in_flight_slots",
    type: "gauge",
    help: "Slots that the node has proposed as the leader and does not know to be chosen.",
    read: either(fieldOf("proposer", "slotsInFlight"), fieldOf("learner", "inFlight")),
  },
];
