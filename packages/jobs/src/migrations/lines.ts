/** Builds the row of a line from its converted tasks. */
import type { ConversionContext, Table } from "@synod/machines/internal";
import { newLine, type lines } from "../tasks/line.ts";
import type { Task } from "../tasks/task.ts";

type Lines = Table<typeof lines>;

export function countInLine(all: Lines, { queue, stage, place }: Task, sizeBytes = 0): void {
  const line = { ...(all.get(queue) ?? newLine(queue)) };
  line[stage] += 1;
  line.sizeBytes += sizeBytes;
  line.places = Math.max(line.places, place);
  all.put(line);
}

/** It rings at once, and then finds the first due time itself. */
export function setFirstAlarm(all: Lines, name: string, { now, setTimer }: ConversionContext): void {
  const line = all.get(name);
  if (line === undefined || line.delayed + line.retrying + line.completed === 0) return;
  all.put({ ...line, alarm: setTimer({ at: now, command: "alarm", input: name }), alarmAt: now });
}
