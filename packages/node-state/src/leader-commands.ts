import { batchKind } from "@synod/executor/internal";
import { hasCallOfKind } from "@synod/replica/internal";
import { timeKind } from "./log-time.ts";
import { journalKind } from "./migrations/journals/journals.ts";
import { convertKind, earlierKind } from "./migrations/kinds.ts";

const leaderKinds: ReadonlySet<number> = new Set([
  ...Object.values(timeKind),
  ...Object.values(batchKind),
  ...Object.values(journalKind),
  earlierKind.activate,
  convertKind,
]);

/** Whether a client's request contains a command that only a leader may propose. */
export function hasLeaderCommand(request: Uint8Array): boolean {
  return hasCallOfKind(request, true, leaderKinds);
}
