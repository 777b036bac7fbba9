import { sizeOfStep, type StepEvent } from "../machine/history.ts";
import { workflowLimits } from "../machine/limits.ts";

/** The first events, as many as fit into one report. */
export function firstPageOf(events: readonly StepEvent[]): StepEvent[] {
  const page: StepEvent[] = [];
  let sizeBytes = 0;
  for (const event of events) {
    page.push(event);
    sizeBytes += sizeOfStep(event.key, contentOf(event));
    if (sizeBytes >= workflowLimits.pageBytes) break;
  }
  return page;
}

function contentOf(event: StepEvent): string | undefined {
  if (event.type === "call" || event.type === "child") return event.input;
  if (event.type === "signal") return event.names?.join();
  if (event.type === "emit") return event.values.join();
  if (event.type === "output") return event.value;
  return event.type === "settle" ? event.outcome?.value : undefined;
}
