/** Follows what the steps of a run emit. */
import { Closed, type ClientOf } from "@synod/calls/internal";
import { decodeData } from "@synod/jobs/internal";
import type { EventCursor, EventPage } from "../machine/events.ts";
import { partsOfKey } from "../machine/history.ts";
import type { workflows } from "../machine/workflows.ts";
import { attemptKeyOf } from "./attempt.ts";

export interface RunEvent<Value = unknown> {
  readonly value: Value;
  /** Counts the events of the run from 0. A reader resumes with `from: offset + 1`. */
  readonly offset: number;
  /** The name of the step that has emitted it, and the `key` of its attempts. */
  readonly step: string;
  readonly key: string;
  /** The step has begun again with this event, so the earlier events with its `key` no longer count. The value is undefined if that attempt emits nothing. */
  readonly isRepeat: boolean;
}

type Client = ClientOf<typeof workflows>;

export async function* runEvents(
  client: Client,
  start: EventCursor,
  signal: AbortSignal,
): AsyncGenerator<RunEvent, void> {
  let cursor = start;
  for (;;) {
    const page = await nextPage(client, cursor, signal);
    if (page === undefined) return;
    const { token, batches, isLast } = page;
    for (const { end, key: stepKey, generation, values, isRepeat } of batches) {
      const { name: step } = partsOfKey(stepKey);
      const key = attemptKeyOf({ ...start, key: stepKey, generation });
      for (const [at, value] of values.entries()) {
        const offset = end - values.length + at;
        if (offset < (cursor.from ?? 0)) continue;
        if (signal.aborted) return;
        yield { value: decodeData(value), offset, step, key, isRepeat: isRepeat && at === 0 };
      }
    }
    if (isLast) return;
    cursor = { ...start, token, from: batches.at(-1)?.end };
  }
}

/** Undefined if the signal has fired. */
async function nextPage(client: Client, cursor: EventCursor, signal: AbortSignal): Promise<EventPage | undefined> {
  for await (const page of client.events.subscribe(cursor, { signal }))
    if (page.isLast || page.batches.length > 0) return page;
  if (signal.aborted) return undefined;
  throw new Closed();
}
