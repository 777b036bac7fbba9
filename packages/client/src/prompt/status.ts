/**
 * The state of a cluster as a table for people.
 */
import type { ClusterStatus, RoleState } from "../status.ts";
import type { RoleStatus } from "@synod/protocol";
import { witnessesOf } from "./witness-nodes.ts";

const headings = ["node", "role", "thread", "state", "ballot", "slots", "log", "syncs", "busy"] as const;

export function showStatus({ leader, roles }: ClusterStatus): string {
  const members = membersOf(roles);
  const rows = [headings, ...roles.map((role) => rowOf(role, members?.includes(role.node) === false))];
  // The last column, such as the reason why a role is down, may be long, and does not widen the others.
  const widths = headings.map((_, column) =>
    Math.max(...rows.map((row) => (column < row.length - 1 ? (row[column] ?? "").length : 0))),
  );
  const lines = rows.map((row) => row.map((cell, column) => cell.padEnd(widths[column] ?? 0)).join("  "));
  const witnesses = witnessesOf(roles).map((node) => `witness: node ${node}`);
  return [...lines.map((line) => line.trimEnd()), ...witnesses, showLeader(leader, roles)].join("\n");
}

function showLeader(leader: number, roles: readonly RoleState[]): string {
  if (leader !== 0) return `leader: node ${leader}`;
  if (roles.some(({ report }) => report?.status.state === "member"))
    return `no leader: nodes ${membersOf(roles)?.join(", ")} take turns`;
  for (const { node, report } of roles) {
    const followed = Number(report?.status.leader ?? 0);
    const answers = roles.some((each) => each.node === followed && each.running);
    if (followed !== 0 && !answers) return `no leader answers this client, but node ${node} follows node ${followed}`;
  }
  return "no leader";
}

/** The latest members that any role reports, where members can change. Former and future members may run as well. */
export function membersOf(roles: readonly RoleState[]): readonly number[] | undefined {
  let latest = -1;
  let members: readonly number[] | undefined;
  for (const { report } of roles) {
    const number = Number(report?.status.membership ?? -1);
    if (number <= latest) continue;
    latest = number;
    members = String(report?.status.members).split(",").map(Number);
  }
  return members;
}

function rowOf({ node, role, report, failure }: RoleState, isStranger: boolean): readonly string[] {
  const away = isStranger ? "no member" : "down";
  if (failure !== undefined) return [String(node), role, String(report?.thread ?? "-"), `${away}: ${failure}`];
  if (report === undefined) return [String(node), role, "-", away];
  const { status, thread } = report;
  const busy = `${Math.round(Number(status.utilization ?? 0) * 100)} %`;
  return [
    String(node),
    role,
    String(thread),
    isStranger ? "no member" : String(status.state ?? "up"),
    String(status.ballot || "-"),
    slotsOf(status),
    showBytes(Number(status.logBytes ?? 0)),
    String(status.syncs ?? 0),
    busy,
  ];
}

function slotsOf(status: RoleStatus): string {
  if ("commitPoint" in status) return `chosen through ${status.commitPoint}`;
  if ("chosenThrough" in status) return `accepted through ${status.highestSlot}`;
  if ("delivered" in status) return `delivered through ${status.delivered}`;
  return workOf(status) ?? "-";
}

/** The unfinished work of a role in a protocol without slots: open transactions and their locks. */
function workOf(status: RoleStatus): string | undefined {
  if ("inDoubt" in status) return `${status.locks} locks, ${status.inDoubt} in doubt`;
  if ("undecided" in status) return `${status.undecided} undecided`;
  if ("primary" in status) return `view ${status.view}: primary ${status.primary}, backup ${status.backup}`;
  if ("is" in status) return `${status.is} of view ${status.view}, ${status.underWay} under way`;
  if ("underWay" in status) return `${status.underWay} under way`;
  return undefined;
}

/** 1536 as `1.5 KiB`. */
export function showBytes(bytes: number): string {
  const units = ["B", "KiB", "MiB", "GiB"];
  let value = bytes;
  let unit = 0;
  while (value >= 1024 && unit < units.length - 1) {
    value /= 1024;
    unit += 1;
  }
  return `${unit === 0 ? value : value.toFixed(1)} ${units[unit]}`;
}
