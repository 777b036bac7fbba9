/** Which states of a backup can be restored, according to the names of its files. */
import type { LogPoint } from "@synod/replica/internal";
import type { Catalog } from "./archive.ts";
import type { LogEntry } from "./names.ts";

/** Each state between these two can be restored. */
export interface Span {
  readonly from: LogPoint;
  readonly to: LogPoint;
}

/** From the oldest to the newest. */
export function spansOf({ snapshots, logs }: Catalog): readonly Span[] {
  const spans: Span[] = [];
  for (const { slot, revision, atMs, isComplete } of snapshots) {
    if (!isComplete || slot <= (spans.at(-1)?.to.slot ?? -1)) continue;
    const from = { slot, revision, atMs };
    const last = logsAfter(logs, slot).at(-1)?.last ?? from;
    const to = { slot: last.slot, revision: Math.max(revision, last.revision), atMs: Math.max(atMs, last.atMs) };
    spans.push({ from, to });
  }
  return spans;
}

/** The files that continue a slot without a gap. Several may have the same slots, because leaders overlap. */
export function logsAfter(logs: readonly LogEntry[], slot: number): readonly LogEntry[] {
  const chain: LogEntry[] = [];
  let through = slot;
  for (const log of logs) {
    if (log.first > through + 1) break;
    if (log.last.slot <= through) continue;
    chain.push(log);
    through = log.last.slot;
  }
  return chain;
}

/** A warning if the times in the backup pass this one more than once, so that it means several states. */
export function ambiguityOf({ logs, snapshots }: Catalog, atMs: number): string | undefined {
  const later = logs.find(({ last }) => last.atMs > atMs)?.last;
  if (later === undefined) return undefined;
  const earlier = [...logs.map(({ last }) => last), ...snapshots].filter(
    (each) => each.slot > later.slot && each.atMs <= atMs,
  );
  if (earlier.length === 0) return undefined;
  const revision = earlier.reduce((last, each) => Math.max(last, each.revision), 0);
  return `a clock was wrong: revision ${later.revision} is dated after this time, and revision ${revision} before it; check the result, or choose with --revision`;
}
