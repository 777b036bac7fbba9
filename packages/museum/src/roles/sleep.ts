/**
 * Exhibits: roles that do not know for how long they have slept. A node without work sleeps through many ticks, and
 * afterwards each of its roles must count them.
 */
import { Replication } from "@synod/driver";
import { PatchedRole } from "@synod/stage";
import type { Exhibit } from "../exhibit.ts";
import { multiWith, multiWithAcceptor, multiWithProposer } from "../parts/multi.ts";

const silenceSleptThrough: Exhibit = {
  name: "silence-slept-through",
  title: "A follower does not count the ticks that it has slept through as silence of the leader",
  story:
    "TiKV lets the peers of an idle region sleep. When the leader of such a region was cut off, one follower woke up and " +
    "asked for votes, but its log was too old. The other follower could have led, and continued to sleep, because its count " +
    "of missed ticks did not wake it. The region had no leader for a long time. Here, a follower counts none of the ticks " +
    "that it sleeps through. When it wakes, its leader has been silent for no time, and it sleeps again. So nobody replaces " +
    "a leader that fails.",
  source: "tikv/tikv issue 16429 (2024)",
  simulation: multiWithProposer((status) => ({
    pass(ticks, pass) {
      if (status().state === "leading") pass(ticks);
    },
  })),
};

const voterAsleep: Exhibit = {
  name: "voter-asleep",
  title: "An acceptor that has slept reports that it has just heard the leader",
  story:
    "When the leader of an idle TiKV region had died, one follower woke up, counted the ticks that it had missed, and asked " +
    "the other one for its vote. The other one had not counted its ticks yet. So it believed that it had just heard the " +
    "leader, and refused. An acceptor has nothing to do without messages, and sleeps most of the time. If it never counts " +
    "that time, as here, every heartbeat remains a recent one, and its answers prevent all elections.",
  source: "tikv/tikv issue 8216 (2020)",
  simulation: multiWithAcceptor(() => ({ pass: () => undefined })),
};

const leaseSleptThrough: Exhibit = {
  name: "lease-slept-through",
  title: "A node that sleeps does not look for leases that have ended",
  story:
    "The replica of the leader looks for leases whose time is over, and proposes their end. It looked at every tick. When " +
    "idle threads began to sleep through several ticks, they told their roles afterwards how many had passed, but not their " +
    "replicas. While clients sent requests, leases ended in time. But when the last client failed, its leases never ended, " +
    "and its locks were never free again.",
  source: "Synod itself, before its first release (2026)",
  simulation: (() => {
    /** Learners whose last ticks have passed while they slept. */
    const asleep = new WeakSet<object>();
    return multiWith({
      learner: (learner) =>
        new PatchedRole(learner, () => ({
          pass(ticks, pass) {
            asleep.add(learner);
            pass(ticks);
          },
        })),
      replication: (options) =>
        new Replication({
          ...options,
          ticked() {
            if (!asleep.delete(options.learner)) options.ticked?.();
          },
        }),
    });
  })(),
};

export const sleepExhibits: readonly Exhibit[] = [silenceSleptThrough, voterAsleep, leaseSleptThrough];
