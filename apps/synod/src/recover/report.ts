/** Tells an operator what a recovery takes, what may be lost, and what to do next. */
import { visibleData } from "@synod/client/internal/prompt";
import type { Findings, NewGeneration, Target } from "@synod/node/internal";
import { showPlace } from "@synod/transports/internal/network";
import { shown } from "../node/cluster-folder.ts";
import { showTime } from "../time-flag.ts";

/** `--json` has all. */
const maxListed = 20;

export function showFindings(findings: Findings): readonly string[] {
  const { cluster, survivors, last, warnings } = findings;
  const time = last.atMs === undefined ? "" : `, written at about ${showTime(last.atMs)}`;
  return [
    `the survivors of the cluster ${cluster}:`,
    ...survivors.map(({ node, folder, lastSlot }) => `  node ${node} in ${shown(folder)}, up to slot ${lastSlot}`),
    ...warnings.map((warning) => `warning: ${warning}`),
    `the recovered state ends at ${showPoint(last)}${time}`,
    ...showMissing(findings),
    ...showUnconfirmed(findings),
  ];
}

function showPoint({ slot, revision }: Findings["confirmed"]): string {
  return revision === undefined ? `slot ${slot}` : `revision ${revision} (slot ${slot})`;
}

function showMissing(findings: Findings): readonly string[] {
  const { isComplete, isOutdated, lostNodes, confirmed, gaps, skippedRequests } = findings;
  if (isComplete) return ["no acknowledged write is missing, because each had reached one of these nodes"];
  const where =
    lostNodes.length === 0
      ? "were in damaged files"
      : `reached only node ${lostNodes.join(" and node ")}${findings.warnings.length > 0 ? ", or were in damaged files" : ""}`;
  const ranges = gaps.map(([from, through]) => (from === through ? `${from}` : `${from} to ${through}`));
  return [
    ...(isOutdated
      ? ["missing: all writes since the last recovery or restore, because these survivors are from before it"]
      : []),
    ...(isOutdated && lostNodes.length === 0
      ? []
      : [`may be missing: writes after ${showPoint(confirmed)} that ${where}`]),
    ...(gaps.length === 0
      ? []
      : [
          `missing: what was written in slots ${listed(ranges).join(", ")}. The later slots are applied without it, except for ${skippedRequests} requests of clients whose earlier ones are missing. A backup may be the better choice`,
        ]),
  ];
}

function showUnconfirmed({ confirmed, last, unconfirmed }: Findings): readonly string[] {
  if (confirmed.slot === last.slot) return [];
  const changes = (unconfirmed ?? []).map(
    ({ kind, key, revision }) => `${kind} ${String(visibleData(key)).slice(0, 200)} at revision ${revision}`,
  );
  const what = changes.length > 0 ? ", with these changes of keys:" : unconfirmed ? ", which change no key" : "";
  return [
    `kept, but perhaps never acknowledged: the commands after slot ${confirmed.slot}${what}`,
    ...listed(changes).map((change) => `  ${change}`),
  ];
}

function listed(all: readonly string[]): readonly string[] {
  return all.length <= maxListed
    ? all
    : [...all.slice(0, maxListed), `and ${all.length - maxListed} more, which --json lists`];
}

export function showPlan(target: Target): readonly string[] {
  return [
    "the new cluster keeps the name, addresses and credentials, and stops old nodes that reappear; its members:",
    ...("peer" in target
      ? [`  the peer in ${shown(target.peer.data)}, which the other peers then join`]
      : target.nodes.map(
          ({ node, advertise, data }) => `  node ${node} at ${showPlace(advertise)}, in ${shown(data)}`,
        )),
  ];
}

export function showKept({ folders }: NewGeneration): readonly string[] {
  return folders.map(
    ({ data, kept }) => `wrote ${shown(data)}${kept === undefined ? "" : `; its old data is now in ${shown(kept)}`}`,
  );
}

export function showNext(target: Target): string {
  if ("peer" in target)
    return "next: start this peer and the others as before; if they are started as etcd, add each other one with etcdctl member add";
  return target.nodes.length === 1
    ? "next: start the node as before, and add further ones with synod certificate node and synod members add"
    : "next: move each data folder to the machine of its node, and start the nodes as before";
}
