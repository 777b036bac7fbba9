/**
 * The situations that runs of Multi-Paxos and Cheap Paxos should reach, because mistakes in rare branches appear only
 * there. `synod check` reports the ones that no run has reached.
 */
import type { FaultPoints } from "../../faults/corner-cases.ts";

/** The situations for which faults may wait. */
export function faultPointsOf(membersChange: boolean, hasLeases: boolean): FaultPoints {
  return {
    "leader-changes": ["leader", "former-leader"],
    ...(hasLeases && { "leased-leaders": ["leader"] }),
    ...(membersChange && {
      "memberships-proposed": ["leader"],
      "memberships-chosen": ["leader", "newest-member", "holder"],
      "members-removed": ["holder", "leader"],
    }),
  };
}

export const situations: Readonly<Record<string, string>> = {
  "members-behind-at-a-change": "members change while a member lacks slots that others have dropped from their logs",
  "joiners-behind": "a new node has dropped slots from its log before its own learner has a snapshot of them",
  "last-holders-at-a-change": "members change while only one member has the slots that were dropped from the logs",
  "disks-lost-within-a-change": "a disk is lost or damaged while members change",
  "members-unknown": "a node that was cut off asks only nodes that have left",
  "elections-within-a-change": "another node becomes leader between the choice of new members and their first slot",
  "old-leaders-refused": "a message of an earlier leader arrives after another one was elected",
  "old-leaders-at-a-restart": "such a message is the first one that an acceptor answers after a restart",
  "leaders-again": "the same node is elected twice in succession",
  "shared-values": "a frame refers to a long value in shared memory",
  "accepts-held": "a thrifty leader holds an Accept back until its next tick",
  "read-indexes": "an acceptor passes a read index on to another node",
  "state-queues-full": "the state thread of a separate node stands still until its queue drops messages",
  "node-writes": "a node answers a write from its own replica",
  "node-reads": "a node reads its own replica after it has got a read index",
  "node-reads-serializable": "a node reads its own replica without a read index",
  "node-watches": "a node reads the changes of a slot for a watch",
  "lost-names": "a power failure undoes the renaming or removal of a file",
  "sessions-forgotten": "there are more sessions than replicas remember",
  "calls-at-once": "a client makes many calls at once after the faults",
  "locks-lost": "a client loses its lock",
  "changes-told": "a client that watches keys receives a change",
  "changes-complete": "a client that must be told every change receives one",
  "changes-compacted": "the next changes for such a client are compacted",
  "ranges-compacted": "a revision is compacted while a client reads it",
  "leases-expired": "a lease ends because it was not renewed",
  "leases-taken-over": "a lease ends under another leader than the one that renewed it",
  "transfer-leader-done": "an administrator learns that the chosen node leads",
  "replace-node-done": "an administrator learns that a node was replaced",
};
