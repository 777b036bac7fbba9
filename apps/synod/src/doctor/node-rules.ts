/** The problems of a single node: its roles, its state and its disk. */
import { stalledSyncMs } from "@synod/protocol/internal";
import { highestOf, named, nodesIn, valuesOf, type AnsweringNode, type Problem } from "./findings.ts";

/** A disk is slow if its syncs take this long on average. By default, elections begin after 200 ms. */
const slowSyncMs = 50;
/** Fewer syncs are no measure of a disk, because the first ones create files. */
const minSyncs = 10;

function remedyOfStop(code: string | undefined, isPeer: boolean): string {
  if (code === "lacks-code") return "Start it once with the code that the machine had before the upgrade of Synod.";
  if (code === "machine")
    return 'Keep its data, and correct the code of the machine. For a command, follow "A command has halted the replicas" in docs/drills.md.';
  if (code === "EACCES")
    return "Give all files of its data folder to the user that runs the node, with chown -R. A command with sudo may have written some.";
  const replace = isPeer ? "start the peer with an empty folder" : "replace the node";
  return `Read its log. If its disk is full, make room. If the disk has failed or its log is damaged, ${replace}.`;
}

export function* roleProblems(seen: AnsweringNode): Generator<Problem> {
  const { node, status } = seen;
  const failed = status.roles.filter(({ running, failure }) => !running || failure !== undefined);
  for (const [why, roles] of Map.groupBy(failed, ({ failure }) => failure ?? "it is being started again")) {
    const code = roles.find(({ failureCode }) => failureCode !== undefined)?.failureCode;
    const differs = code === "different";
    yield {
      kind: differs ? "different" : "stopped",
      severity: "critical",
      nodes: [node],
      problem: `node ${node} has a failed ${roles.map(({ role }) => role).join(", ")}: ${why}`,
      remedy: differs
        ? 'Read its log, and follow "Replicas that differ" in docs/machines.md.'
        : remedyOfStop(code, status.isPeer === true),
    };
  }
  const different = nodesIn(seen, "differentNodes");
  if (different.length === 0) return;
  yield {
    kind: "different",
    severity: "critical",
    nodes: [node, ...different],
    problem: `node ${node} has applied other commands than ${named(different)}`,
    remedy: "Start all members. Those that agree with a majority continue; replace the others.",
  };
}

export function* clockProblems(seen: AnsweringNode): Generator<Problem> {
  const { node } = seen;
  const [aheadMs] = valuesOf(seen, "clockAheadMs").map(Number);
  if (valuesOf(seen, "lacksTime").length > 0) {
    yield {
      kind: "clock",
      severity: "critical",
      nodes: [node],
      problem: `node ${node} cannot tell the time, because no majority of the clocks agrees; ttlMs, machines, queues and workflows wait`,
      remedy: "Set the clocks of all nodes, and start those that are down.",
    };
  } else if (aheadMs !== undefined) {
    const by = `${Math.round(Math.abs(aheadMs) / 1000)} s ${aheadMs > 0 ? "ahead of" : "behind"}`;
    yield {
      kind: "clock",
      severity: "warning",
      nodes: [node],
      problem: `the clock of node ${node} is ${by} the cluster's time, so the node lets others lead`,
      remedy: "Set that clock, and keep it synchronised, for example with NTP.",
    };
  }
}

export function* diskProblems(seen: AnsweringNode): Generator<Problem> {
  const { node } = seen;
  const runningMs = highestOf(seen, "runningSyncMs");
  const syncMs = usualSyncMs(seen);
  if (runningMs >= stalledSyncMs) {
    yield {
      kind: "slow-disk",
      severity: "critical",
      nodes: [node],
      problem: `the disk of node ${node} has not answered for ${Math.round(runningMs / 1000)} seconds`,
      remedy: "Check the disk for errors and other load (dmesg, iostat). If it stays so, stop the node.",
    };
  } else if (syncMs >= slowSyncMs) {
    yield {
      kind: "slow-disk",
      severity: "warning",
      nodes: [node],
      problem: `the disk of node ${node} needs ${Math.round(syncMs)} ms for a sync, and writes wait for that`,
      remedy:
        "Put the data folder on a faster disk, or on a disk of its own. A disk that was fast may be about to fail.",
    };
  }
  if (highestOf(seen, "storageDamages") > 0) {
    yield {
      kind: "damaged",
      severity: "warning",
      nodes: [node],
      problem: `node ${node} has found a damaged log or snapshot`,
      remedy:
        "Check the disk for errors (dmesg, smartctl), and replace the node if it happens again. Each start reports a damaged log file until a snapshot has replaced it.",
    };
  }
  if (valuesOf(seen, "lacksRoom").includes(true)) {
    yield {
      kind: "full-disk",
      severity: "critical",
      nodes: [node],
      problem: `the disk of node ${node} had no room for a snapshot`,
      remedy:
        "Make room or enlarge the volume, because the log grows until a snapshot fits. The node tries again after further writes, and reports this until then.",
    };
  }
}

/** Of the role that syncs most, because one slow sync of a role that rarely writes says little. */
function usualSyncMs(seen: AnsweringNode): number {
  const syncs = Math.max(...valuesOf(seen, "syncs").map(Number));
  if (syncs < minSyncs) return 0;
  const status = seen.status.roles.find(({ report }) => report?.status["syncs"] === syncs)?.report?.status;
  return Number(status?.["recentSyncMs"] ?? 0);
}
