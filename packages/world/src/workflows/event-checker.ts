/** Judges the events of one run that has ended. */
import type { AnswerOf } from "@synod/machines/internal";
import type { workflows } from "@synod/workflows/internal";
import { decodeData } from "@synod/jobs/internal";
import type { Trail } from "./plan.ts";

type EventPage = AnswerOf<(typeof workflows)["queries"]["events"]>;

/** The value of a call of a step, and 0 at its beginning or 1 at its end. */
export type Emitted = readonly [call: string, number: number];

/** The steps of every third run emit. That doubles their reports. */
export function emits(id: string): boolean {
  return /^run-\d+$/.test(id) && Number(id.slice(4)) % 3 === 1;
}

/** Returns the first mistake, as the rest of a sentence about the run. */
export function mistakeInEvents(id: string, { batches }: EventPage, trail: Trail): string | undefined {
  const last = new Map<string, Emitted>();
  let offset = 0;
  for (const { end, values, isRepeat } of batches) {
    if ((offset += values.length) !== end) return `has a gap in its events before the offset ${end}`;
    for (const [at, value] of values.entries()) {
      // Only steps emit.
      const [call, number] = decodeData(value) as Emitted;
      const before = last.get(labelOf(call));
      if (number !== (before?.[0] === call ? before[1] + 1 : 0)) return `has the events of ${call} out of order`;
      if ((isRepeat && at === 0) !== (number === 0 && before !== undefined)) return `marks ${call} wrongly`;
      last.set(labelOf(call), [call, number]);
    }
  }
  const calls = trail.join(" ").match(RegExp(`${id}/\\w+#\\d+`, "g"));
  const lost = calls?.find((call) => String(last.get(labelOf(call))) !== `${call},1`);
  return lost && `has the result of ${lost}, but its events are not the last of that step`;
}

function labelOf(call: string): string {
  return call.replace(/#.*/, "");
}
