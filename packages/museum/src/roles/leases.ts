/**
 * Exhibits: leases that a role does not respect.
 */
import * as multi from "@synod/protocol/multi";
import { PatchedRole } from "@synod/stage";
import type { Exhibit } from "../exhibit.ts";
import { multiWith } from "../parts/multi.ts";

/** The reading of a clock, in thousandths of a tick. */
const shownBy = (clock: () => number): number => Math.floor(1000 * clock());

const promiseInALease: Exhibit = {
  name: "promise-in-a-lease",
  title: "An acceptor promises a ballot to another proposer while a lease that it granted is valid",
  story:
    "Consul's leader gave itself a lease: it answered reads until it had heard no quorum for half a second. But " +
    "nothing stopped the other nodes from electing another leader in this time, as the Jepsen tests showed. A lease " +
    "must be a promise of the nodes that could elect another leader. This acceptor checks only whether it has heard " +
    "the leader lately, and breaks the lease when another proposer sends a Prepare.",
  source: "hashicorp/raft issue 108, Make leader leases actual leases; sofastack/sofa-jraft issue 25",
  simulation: multiWith({
    acceptor: (configuration, node, clock) =>
      new PatchedRole(new multi.Acceptor({ ...configuration, lease: undefined }, node), () => ({
        // It acknowledges heartbeats, and so grants leases, but does not respect them.
        output(out) {
          for (const { to, message } of [...out.send]) {
            if (message.kind !== "HeartbeatAck") continue;
            const { ballot, round } = message;
            out.send.push({ to, message: { kind: "ClockReading", ballot, round, shown: shownBy(clock) } });
          }
        },
      })),
  }),
};

const leaseForgotten: Exhibit = {
  name: "lease-forgotten",
  title: "A restarted acceptor ignores the lease that it may have granted before",
  story:
    "Leases are kept in memory, because a sync for every heartbeat would cost more than the lease saves. So a " +
    "restarted acceptor does not know which lease it has granted, and must refuse other leaders for the longest " +
    "possible lease. The file server of Gray and Cheriton delays writes for this time after a crash. Here, two " +
    "acceptors restart and elect another leader at once, while the old leader is cut off and still answers reads.",
  source: "Gray and Cheriton, Leases (SOSP 1989), on the recovery of a server",
  simulation: multiWith({
    acceptor(configuration, node, clock) {
      let began = -Infinity;
      const role = new multi.Acceptor(configuration, node, () => began + clock());
      began = 0;
      return role;
    },
  }),
  options: { cornerCases: false },
};

const leaseOfALateTimer: Exhibit = {
  name: "lease-of-a-late-timer",
  title: "A leader measures its lease by counting ticks of its timer, and its busy thread misses most of them",
  story:
    "A timer tells that at least some time has passed, not how much. TiKV's first reads under a lease checked whether " +
    "the last confirmation had succeeded, however old it was when the thread had been delayed. A leader of jraft gave " +
    "up its lead by a timer, up to two seconds too late. A leader must compare its lease with a clock for each read. " +
    "This leader counts ticks instead.",
  source: "tikv/tikv issue 964; sofastack/sofa-jraft pull request 34",
  simulation: multiWith({
    proposer(configuration, node, random) {
      let ticks = 0;
      const clock = (): number => Math.floor(ticks / 10);
      const role = new multi.Proposer(configuration, node, random, { clock });
      return new PatchedRole(role, () => ({
        tick() {
          ticks += 1;
        },
        // The clocks of the other nodes would reveal the error if their messages were not late as well.
        step(from, message, step) {
          step(from, message.kind === "ClockReading" ? { ...message, shown: shownBy(clock) } : message);
        },
      }));
    },
  }),
};

const leaseWithoutMargin: Exhibit = {
  name: "lease-without-margin",
  title: "A leader uses its lease for as long as the others grant it, although its own clock may be slower than theirs",
  story:
    "A lease of two seconds ends after two seconds on each clock. But the leader's clock may run slower than the clocks of " +
    "the acceptors. For them the lease is over, they elect another leader, and the old leader still answers reads. So a " +
    "leader must stop earlier than the acceptors, by as much as two clocks may differ. As long as all clocks run equally fast, " +
    "and the leader is not cut off, nobody notices the mistake.",
  source: "Gray and Cheriton, Leases (SOSP 1989), §5: clocks that run too fast or too slow",
  simulation: multiWith({
    proposer: (configuration, node, random, clock) => {
      const { lease } = configuration;
      // The leader subtracts the margin from this, and the whole lease is left.
      const longer = lease && { ...lease, ticks: lease.ticks / (1 - lease.drift) };
      return new multi.Proposer({ ...configuration, lease: longer }, node, random, { clock });
    },
  }),
};

const leaseOfTheNewestHeartbeat: Exhibit = {
  name: "lease-of-the-newest-heartbeat",
  title: "Each answer extends the lease from the time of the newest heartbeat, whichever heartbeat it answers",
  story:
    "An acceptor grants a lease when a heartbeat arrives, so the leader must count from the time at which it sent that " +
    "heartbeat. d-engine stored only the time of the last heartbeat. If answers arrive within a millisecond, this has no " +
    "effect. But here, the others cannot hear the leader any more, and elect another one. Then their answers to its old " +
    "heartbeats arrive, and each of them extends its lease.",
  source: "deventlab/d-engine pull request 401 (2026), where a review found it; Gray and Cheriton, Leases (SOSP 1989)",
  simulation: multiWith({
    proposer: (configuration, node, random, clock) =>
      new PatchedRole(new multi.Proposer(configuration, node, random, { clock }), () => {
        let newest = 0;
        return {
          step(from, message, step) {
            const isGrant = message.kind === "ClockReading";
            // A reading that belongs to an earlier heartbeat would look like a clock that is slow.
            step(from, isGrant ? { ...message, round: newest, shown: shownBy(clock) } : message);
          },
          output(out) {
            for (const { message } of out.send) if (message.kind === "Heartbeat") newest = message.round;
          },
        };
      }),
  }),
};

export const leaseExhibits: readonly Exhibit[] = [
  promiseInALease,
  leaseForgotten,
  leaseOfALateTimer,
  leaseWithoutMargin,
  leaseOfTheNewestHeartbeat,
];
