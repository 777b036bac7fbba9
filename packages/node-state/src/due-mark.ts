/** The marks that the leader's replica proposes for the times of revisions. */
import type { DueCommand } from "@synod/replica/internal";
import type { TimeSource } from "./log-time.ts";
import { encodeSectionCommand } from "./sections/calls.ts";
import { revisionTimes, type TimeMark } from "./sections/revision-times.ts";

/** The time between the replica's sight of a new revision and its mark. A replica looks four times a second. */
const markAfterMs = 500;

/** The command that marks the current revision, unless it has a mark. */
export function dueMark(
  marks: readonly TimeMark[],
  revisions: { readonly current: number; readonly compacted: number } | undefined,
  source: TimeSource,
): readonly DueCommand[] {
  const marked = marks.at(-1)?.revision ?? 0;
  if (revisions === undefined || revisions.current <= marked) return [];
  const write: DueCommand["write"] = (command) => {
    // The clock is read after the revision, so all writes up to this revision were made before that time.
    const { current: revision, compacted } = revisions;
    const input = { revision, compacted, atMs: Math.floor(source.wallClock()) + 1 };
    encodeSectionCommand(command, { section: revisionTimes.name, name: "mark", input });
  };
  return [{ name: `mark after revision ${marked}`, afterMs: marked === 0 ? 0 : markAfterMs, write }];
}
