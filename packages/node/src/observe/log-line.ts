/** Formats an event of a node as a line of its log: as JSON for programs, or as text for people. */
import type { NoticeEvent } from "@synod/actors";
import { oneLine } from "@synod/client/internal";

export type Level = "info" | "warn" | "error";

export const logFormats = ["json", "text"] as const;
export type LogFormat = (typeof logFormats)[number];

/** What each event means to an operator: information, a problem to look at soon, or one to solve now. */
export const levels: Readonly<Record<NoticeEvent, Level>> = {
  started: "info",
  waiting: "warn",
  members: "info",
  election: "info",
  snapshot: "info",
  catchingUp: "info",
  ended: "info",
  connected: "info",
  disconnected: "warn",
  refused: "warn",
  snapshotRefused: "warn",
  certificate: "warn",
  observe: "warn",
  backup: "info",
  backupFailed: "warn",
  stopped: "warn",
  removed: "warn",
  clock: "warn",
  storageDamaged: "warn",
  threadEnded: "error",
  machineFailed: "error",
  different: "error",
  storageFailed: "error",
};

export interface Notice {
  readonly node: number;
  readonly event: NoticeEvent;
  readonly message: string;
}

/** Returns one line, without a line end. */
export function formatNotice({ node, event, message }: Notice, format: LogFormat, time = new Date()): string {
  const level = levels[event];
  if (format === "json") return JSON.stringify({ time: time.toISOString(), level, node, event, message });
  return `${time.toISOString()} ${level.padEnd(5)} ${oneLine(message)}`;
}
