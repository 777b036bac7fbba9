/** Determines whether a node can serve, and the reason if it cannot. */
import { standingOf } from "@synod/client/internal";
import { limits } from "@synod/protocol";
import { stalledSyncMs } from "@synod/protocol/internal";
import type { Observation } from "./observer.ts";
import { lagOf, statusOf } from "./statuses.ts";

/** After this time without a report, a thread counts as blocked. So does a replica that applies no chosen slot. */
const patienceSeconds = 5;

/** Undefined when the node is ready; otherwise the reason why it is not. */
export function whyNotReady(seen: Observation): string | undefined {
  const { actors, ageSeconds, stuckSeconds = 0 } = seen;
  if (actors === undefined) return "it is starting, and reads its log";
  for (const { plan, running, failed } of actors) {
    const [failure] = failed;
    if (failure !== undefined) return `its ${failure[0]} has stopped: ${failure[1].message}`;
    if (!running) return `its ${plan.roles.join(", ")} do not run: they have ended, and are being started again`;
  }
  if (actors.length === 0) return "it is not a member";
  if (seen.threads.length === 0) return "its roles have not reported yet";
  if (ageSeconds > patienceSeconds) {
    return `its roles have not reported for ${Math.round(ageSeconds)} seconds: check its disk and its processors`;
  }
  const syncSeconds = Math.max(0, ...seen.threads.map(({ syncs }) => syncs.acceptor?.runningSeconds ?? 0));
  if (1000 * syncSeconds > stalledSyncMs) return `its disk has not answered for ${Math.round(syncSeconds)} seconds`;
  if (isLoneWitness(seen)) return "it is a witness, and reaches no main: start the mains, or check the network";
  const { leader, missesLeader } = statusOf(seen, "proposer");
  if (leader === 0 && statusOf(seen, "acceptor").state === "recovering") {
    return "it knows no leader, and no other node has sent the entries of its damaged log: run synod doctor";
  }
  if (leader === 0) return "it knows no leader: too few nodes are running, or it cannot reach them";
  const { delivered, halted, machineFailure, damagedSnapshot, fetchedBytes, state, lostView } = statusOf(
    seen,
    "learner",
  );
  // For a new node, this is why it does not become a member.
  if (halted === true) return `its state machine has halted: ${machineFailure}`;
  // A rollout stops the next node when this one is ready, so the cluster must be able to rely on this one by then.
  const standing = standingIn(seen);
  if (standing === "no member") return "it is not a member";
  if (seen.backup?.waiting !== undefined) return seen.backup.waiting;
  if (missesLeader === true) return `it hears nothing from the leader, node ${leader}: check the network between them`;
  if (standing === "catching up") return "it has just become a member, and is catching up";
  if (lostView === true) {
    return "half or more of the members have lost their data, so the cluster cannot continue: start a new one from a backup";
  }
  if (state === "frozen" || state === "joining") {
    return "it does not belong to a working group of members: too few nodes are running, or it cannot reach them";
  }
  const lag = lagOf(seen) ?? 0;
  if (lag > limits.learnerSlots) return `it is ${lag} slots behind, and is catching up`;
  // A node may need a snapshot although it is only a few large slots behind.
  if (lag > 0 && Number(fetchedBytes) > 0) return "it fetches the snapshot of another node, and is catching up";
  if (lag > 0 && damagedSnapshot !== undefined) {
    return `its snapshot is damaged, and it has not received one from another node yet: ${damagedSnapshot}`;
  }
  if (stuckSeconds > patienceSeconds) {
    return `it is ${lag} slots behind, and has applied none for ${Math.round(stuckSeconds)} seconds: read its log`;
  }
  // A witness has no replica, and never serves clients of etcd.
  if (seen.awaitsEtcd === true && delivered !== undefined) return "its server for clients of etcd is starting";
  return undefined;
}

/** A witness gets no heartbeats, so only its connections show whether the cluster can use it. */
function isLoneWitness({ about, threads, witnesses = [] }: Observation): boolean {
  const connected = threads.flatMap(({ network }) => network?.connectedNodes ?? []);
  return [Number(about.node), ...connected].every((node) => witnesses.includes(node));
}

/** Whether the node is a member that the others can rely on. This needs no leader. */
export function hasJoined(seen: Observation): boolean {
  return "members" in statusOf(seen, "proposer") && standingIn(seen) === "member";
}

function standingIn(seen: Observation): ReturnType<typeof standingOf> {
  return standingOf(Number(seen.about.node), (role) => statusOf(seen, role));
}
