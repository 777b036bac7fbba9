/** Describes the events of a role for operators. */
import type { WorkerNotice } from "./control.ts";
import type { ThreadPlan } from "./placement.ts";

export function showNotice({ node }: ThreadPlan, { kind, role, message, mayPass }: WorkerNotice): string {
  if (kind === "failed") {
    return `node ${node} ${role} stopped: ${message}${mayPass ? "; it is tried again until its disk works" : ""}`;
  }
  if (kind === "machine" || kind === "clock" || kind === "outdated") return `node ${node} ${role}: ${message}`;
  if (kind === "full")
    return `node ${node} ${role} has no room for a snapshot: ${message}; make room, and it tries again by itself`;
  if (kind === "damaged")
    return `node ${node} ${role}: ${message}; it replaces the data from its own state or from other nodes`;
  return `node ${node} ${role} refused another learner's snapshot: ${message}`;
}
