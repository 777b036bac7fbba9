/** The replica that applies the chosen values, for every protocol that replicates a state machine. */
import { DueProposals, Replication, type Front, type ReplicationOptions } from "@synod/driver/internal";
import { Dispatcher } from "@synod/executor/internal";
import { OverdueReads, expiryEntryOf, StoreWithMachines } from "@synod/node-state/internal";
import {
  addressOf,
  tickMilliseconds,
  type ReplicaDelivery,
  type ReplicatedLearner,
  type Request,
  type Response,
} from "@synod/protocol";
import type { ReplicaTraits, SnapshotPart } from "@synod/protocol/internal";
import { Replica } from "@synod/replica/internal";
import { ReplicaRows } from "@synod/rows/internal";
import type { ActorContext } from "./hosted.ts";

/** @typeParam Message the messages of the protocol, including those that the replica sends */
export function replicationOf<Message, Entry>(
  learner: ReplicatedLearner<Message | Request | Response | SnapshotPart, Entry, ReplicaDelivery>,
  {
    newMachine,
    node,
    clock,
    openSnapshots,
    openRows,
    later,
    refused,
    damaged,
    lacksRoom,
    applied,
    pushes,
    machineFailed,
    members,
    facts,
    comparing,
    executing,
    random,
    snapshotBytes,
    hasNetwork,
    timeSource,
  }: ActorContext,
  { snapshotSlots, memberships, sameSlots, proposes, unordered, needsOwnSnapshot }: ReplicaTraits,
): (
  front: Front<Message | Request | Response | SnapshotPart, Entry, ReplicaDelivery>,
) => Replication<Message | Request | Response | SnapshotPart, Entry> {
  return (front) => {
    const machine = newMachine();
    const snapshots = openSnapshots();
    if (openRows !== undefined && machine instanceof StoreWithMachines) machine.rows = new ReplicaRows(openRows());
    facts?.runs(machine, memberships?.latest.membership.members);
    const nowMs = (): number => clock() * tickMilliseconds;
    const replica = new Replica({ machine, node, nowMs, ...(unordered && { unordered }) });
    const propose = (request: Request): void => front.send(addressOf("proposer", node), request);
    const due = proposes && new DueProposals(replica, { propose, clock, hearsLeader: true, members: () => facts?.all });
    let sequence = 0;
    const comparisons = proposes &&
      comparing && {
        ...comparing,
        node,
        nowMs,
        propose: (to: number, command: Uint8Array) =>
          front.send(addressOf("proposer", to), { kind: "Request", sequence: ++sequence, command }),
      };
    const newDispatcher: ReplicationOptions<Message, Entry>["newDispatcher"] =
      executing && machine instanceof StoreWithMachines
        ? (parts) =>
            new Dispatcher({
              ...parts,
              ...executing,
              isInDoubt: () => parts.isInDoubt() || timeSource?.lacksTime() === true,
              node,
              replica,
              machine,
              nowMs,
              random,
              leader: () => learner.leader ?? 0,
              members: () => facts?.all ?? [],
              rowLimitBytes: () => facts?.rowLimitBytes ?? Infinity,
              // The protocols that run machines have both messages.
              send: (message) => front.send(addressOf("proposer", node), message as Request),
            })
        : undefined;
    const overdue =
      proposes && timeSource && machine instanceof StoreWithMachines
        ? new OverdueReads({
            machine,
            wallClock: timeSource.wallClock,
            nowMs,
            firstDeadline: (atMs) => (timeSource.firstDeadlineMs = atMs),
            askForTime() {
              // This entry changes nothing, but the leader puts its own time before it.
              const command = expiryEntryOf(addressOf("learner", node), { wallClock: () => 0 });
              front.send(addressOf("proposer", learner.leader || node), {
                kind: "Request",
                sequence: ++sequence,
                command,
              });
            },
          })
        : undefined;
    return new Replication({
      ...front,
      overdue,
      newDispatcher,
      learner,
      replica,
      snapshots,
      later,
      nowMs,
      refused,
      lacksRoom,
      ...(damaged && !needsOwnSnapshot && { damaged }),
      machineFailed,
      ...(members && { members }),
      ...(sameSlots && applied && { applied }),
      ...(pushes && { pushes }),
      snapshotBytes,
      // While one node writes a snapshot, its log is slower. The others still form a quorum.
      ...(hasNetwork === true && { intervalFactor: 1 + 0.15 * ((node % 3) - 1) }),
      mayExtendLog: hasNetwork === true && learner.needsLog !== undefined,
      ...(comparisons && { comparing: comparisons }),
      ...(due && { ticked: due.tick, heard: due.heard }),
      ...(snapshotSlots === undefined ? {} : { snapshotSlots }),
      ...(memberships === undefined ? {} : { memberships }),
    });
  };
}
