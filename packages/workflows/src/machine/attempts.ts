/** Decides which attempts may begin. A step with limits has their permits for one attempt, and waits for them without an instance. */
import { hasRate, ticketOf, type Ticket } from "@synod/jobs/internal";
import { requireText } from "@synod/machines/internal";
import { outdateEvents } from "./events.ts";
import type { Receipt, RunReport, StepEvent } from "./history.ts";
import type { RunLifecycle } from "./lifecycle.ts";
import type { StoredStep } from "./tables.ts";

/** The step is open already after a start, a backoff, a grant or a takeover. */
export function askForAttempt(
  lifecycle: RunLifecycle,
  { key, flow, until }: Extract<StepEvent, { readonly type: "step" }>,
): void {
  const { run, steps, context } = lifecycle;
  const { limiters } = lifecycle.line;
  const known = steps.get(key);
  outdateEvents(lifecycle, key);
  if (known === undefined) steps.open(key, context.now);
  else if (known.at !== undefined) steps.schedule(known, undefined);
  if (flow === undefined && until === undefined && known?.limits === undefined) return;
  const step = steps.update(steps.require(key), (ticket) => {
    const isAllowed = ticket.turn === undefined && (ticket.permits ?? 0) > 0;
    // Without news of a grant, another instance has had these permits, and may have begun.
    if (isAllowed && known?.at === undefined) limiters.spend(ticket);
    if (ticket.turn === undefined && (ticket.permits ?? 0) === 0) {
      const { limits, priority = run.priority } = ticketOf(flow ?? {}) ?? {};
      Object.assign(ticket, { limits, priority });
      limiters.declare(ticket);
    }
    acquire(lifecycle, ticket);
  });
  if (until === undefined || step.isListening === true) return;
  requireText("until", until);
  steps.listen({ ...step, names: [until] }, true);
}

/** A step that has waited gets a permit. When it has all, that is news for its instance. */
export function grantStep(lifecycle: RunLifecycle, key: string, grant: (ticket: Ticket) => void): void {
  const { steps, context } = lifecycle;
  const step = steps.update(steps.require(key), (ticket) => {
    grant(ticket);
    acquire(lifecycle, ticket);
  });
  if (step.turn !== undefined) return;
  steps.schedule(step, context.now);
  lifecycle.wake();
}

/** What the receipt says about the attempts that a report has asked for. */
export function permissionsOf(
  lifecycle: RunLifecycle,
  { events, ending }: RunReport,
): Pick<Receipt, "deferred" | "rated"> | undefined {
  const { run, steps } = lifecycle;
  const deferred: string[] = [];
  const rated: string[] = [];
  for (const { type, key } of events) {
    const step = type === "step" ? steps.get(key) : undefined;
    if (step === undefined) continue;
    // One that has got its permit in this command asks again, as after any grant.
    if (step.turn !== undefined || step.at !== undefined) deferred.push(key);
    else if (hasRate(step) || hasRate(run)) rated.push(key);
  }
  // A run that pauses before it has begun must not keep others waiting. It needs another permit when it goes on.
  if (ending?.type === "pause" && events.every(({ type }) => type === "output")) lifecycle.line.limiters.spend(run);
  else if (rated.length === 0) spendOfRun(lifecycle);
  return deferred.length + rated.length === 0 ? undefined : { deferred, rated };
}

export function noteBegin(lifecycle: RunLifecycle, key: string): void {
  const { steps, line } = lifecycle;
  const step = steps.get(key);
  if (step !== undefined && hasRate(step) && step.turn === undefined)
    steps.update(step, (ticket) => line.limiters.spend(ticket));
  spendOfRun(lifecycle);
}

/** A rate counts a run once, when its first steps have begun. */
function spendOfRun({ run, line }: RunLifecycle): void {
  if (!hasRate(run) || run.turn !== undefined) return;
  line.limiters.spend(run);
  run.limits = run.limits?.slice(0, -1);
}

function acquire({ run, line }: RunLifecycle, step: StoredStep): void {
  line.limiters.acquire(step, { queue: run.queue, id: run.id, step: step.key });
}
