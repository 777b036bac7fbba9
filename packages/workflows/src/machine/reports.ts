/** Stores what an instance reports about a run. */
import { backoffAfter, decodeData, jobLimits } from "@synod/jobs/internal";
import { requireText, requireWhole } from "@synod/machines/internal";
import { firstSignal, newsOf, receiversOf } from "./arrivals.ts";
import { askForAttempt, noteBegin, permissionsOf } from "./attempts.ts";
import { cancelledOutcome } from "./cancel.ts";
import { startChild } from "./children.ts";
import { continueWith } from "./continue.ts";
import { notePause } from "./deploys.ts";
import { emit, endEvents } from "./events.ts";
import { failureOf } from "./failure.ts";
import { inputKey } from "./history.ts";
import type { Ending, Receipt, RunReport, StepEvent, StepOutcome } from "./history.ts";
import type { RunLifecycle } from "./lifecycle.ts";
import { encodeValue, exceededLimitOf, workflowLimits } from "./limits.ts";
import { outcomeOf } from "./open-steps.ts";
import type { Runs } from "./runs.ts";
import { append, changeEntry } from "./stored-history.ts";
import { removeSignal } from "./stored-signals.ts";
import type { StoredStep } from "./tables.ts";

type EventOf<Type> = Extract<StepEvent, { readonly type: Type }>;

export function advance(runs: Runs, report: RunReport): Receipt {
  const { hold, events, ending } = report;
  requireText("code", report.code);
  let lifecycle = runs.open(report);
  if (lifecycle === undefined) return { status: "over", arrivals: [] };
  const refusal = refusalOf(lifecycle, report);
  if (refusal !== undefined) return { status: refusal, arrivals: [] };
  lifecycle.run.revision += 1;
  // A pause alone does not show whether the guess was right.
  if (lifecycle.run.expectedBy !== undefined && events.length > 0) lifecycle.run.expectedBy = undefined;
  if (events.some(({ type }) => type === "settle" || type === "take")) lifecycle.noteProgress();
  if (ending?.type !== "pause" && report.isLate !== true) lifecycle.enter("running");
  for (const event of events) {
    requireStepKey(event.key);
    if (event.type === "call") lifecycle = call(runs, lifecycle, event);
    else apply(runs, lifecycle, event, report);
    if (lifecycle.run.outcome === undefined) failIfTooLarge(lifecycle);
    if (lifecycle.run.hold !== hold) return { status: "over", arrivals: [] };
  }
  const { run } = lifecycle;
  runs.limiters.admit();
  const permissions = permissionsOf(lifecycle, report);
  if (ending !== undefined && ending.type !== "wait") giveUp(lifecycle, ending, report);
  if (run.hold !== hold) return { status: run.state === "completed" ? "completed" : "over", arrivals: [] };
  const news = newsOf(runs.tables, run, runs.context.now);
  if (ending?.type !== "wait" || news.arrivals.length > 0 || news.stops !== undefined)
    return { status: "held", ...news, ...permissions };
  lifecycle.wait();
  return { status: "waiting", arrivals: [] };
}

/** @throws TypeError, RangeError */
export function requireStepKey(key: string): void {
  requireText("step", key, 2 * jobLimits.nameLength);
  if (!/^[a-z]+ \d+ /.test(key)) throw new TypeError("key: expected the key of a step");
}

/** The hold outlasts its lease, so a report counts while nobody else has taken the run. */
function refusalOf({ run }: RunLifecycle, { hold, revision, isCancelling }: RunReport): Receipt["status"] | undefined {
  if (run.hold !== hold || hold === 0) return run.outcome === undefined ? "lost" : "over";
  if (run.revision !== revision) return "stale";
  return run.isCancelling === true && isCancelling !== true ? "cancelled" : undefined;
}

function apply(
  runs: Runs,
  lifecycle: RunLifecycle,
  event: Exclude<StepEvent, EventOf<"call">>,
  { code }: RunReport,
): void {
  const { steps, context } = lifecycle;
  const { key } = event;
  switch (event.type) {
    case "step":
      return askForAttempt(lifecycle, event);
    case "begun":
      return noteBegin(lifecycle, key);
    case "emit":
      return emit(lifecycle, event);
    case "retract":
      return steps.closeAll();
    case "changed":
      return record(lifecycle, { key, startedAt: context.now }, { value: code });
    case "cancel":
      steps.closeAll(event.spared);
      return record(
        lifecycle,
        { key, startedAt: context.now },
        { value: encodeValue("the steps of a clean-up", event.spared) },
      );
    case "sleep":
      return endAfter(lifecycle, steps.open(key, context.now), event.durationMs);
    case "signal":
      return awaitSignal(lifecycle, event);
    case "listen":
      return steps.listen(steps.require(key), true);
    case "ignore":
      return ignore(lifecycle, key);
    case "take":
      return take(lifecycle, event);
    case "refuse":
      return steps.refuseAnswer(steps.require(key), String(event.error).slice(0, jobLimits.errorLength));
    case "output":
      return storeOutput(lifecycle, event, code);
    case "child":
      return context.withinReserve(() => startChild(runs, lifecycle, event));
    case "backoff":
      return backOff(lifecycle, event);
    case "settle":
      return settle(lifecycle, event);
  }
}

function endAfter(
  { steps, context }: RunLifecycle,
  step: StoredStep,
  delayMs: number,
  fields?: Partial<StoredStep>,
): void {
  requireWhole("a delay", delayMs, 0, 2 * jobLimits.durationMs);
  steps.schedule(step, context.now + delayMs, fields);
}

function awaitSignal(lifecycle: RunLifecycle, { key, timeoutMs, names }: EventOf<"signal">): void {
  const fields = names && { names: names.slice(0, workflowLimits.signalNames).map(String) };
  const step = lifecycle.steps.open(key, lifecycle.context.now, fields);
  if (timeoutMs !== undefined) endAfter(lifecycle, step, timeoutMs);
}

function ignore({ steps }: RunLifecycle, key: string): void {
  const step = steps.get(key);
  if (step !== undefined) steps.listen(step, false);
}

function take(lifecycle: RunLifecycle, { key, name, order }: EventOf<"take">): void {
  const { run, steps, tables } = lifecycle;
  const step = steps.require(key);
  const signal = tables.signals.get([run.token, name, order]);
  if (signal === undefined) throw new RangeError(`the run ${run.id} has no signal for ${key}`);
  removeSignal(tables, run, signal);
  steps.close(step);
  record(lifecycle, { ...step, lastError: undefined }, { value: signal.value, signal: step.names && name });
}

function storeOutput({ run, tables }: RunLifecycle, { key, value }: EventOf<"output">, checkedBy: string): void {
  requireText("output", value, workflowLimits.valueBytes);
  const isFound = changeEntry(tables, run, key, (entry) => {
    const sent = value === entry.value ? undefined : entry.value;
    if (sent !== undefined && key !== inputKey) run.sizeBytes += value.length;
    return { ...entry, value, sent, checkedBy, checked: undefined };
  });
  if (!isFound) throw new RangeError(`the run ${run.id} has not taken ${key}`);
}

/** The command may start or signal runs, also this one. So all are stored before it, and this one is opened again. */
function call(
  runs: Runs,
  { name }: RunLifecycle,
  { key, machine, version, command, input }: EventOf<"call">,
): RunLifecycle {
  const value = decodeData(input);
  const called = runs.context.machineByName({ machine, version });
  runs.save();
  const outcome = runs.context.withinReserve((): StepOutcome => {
    try {
      return called.call(command, value, (answer) => ({ value: encodeValue(`the answer of ${command}`, answer) }));
    } catch (thrown) {
      return failureOf(thrown, called.errors);
    }
  });
  const lifecycle = runs.open(name);
  if (lifecycle === undefined) throw new RangeError(`${command} has removed the run ${name.id}, which has called it`);
  lifecycle.arrive(lifecycle.steps.open(key, runs.context.now), outcome);
  return lifecycle;
}

function backOff(lifecycle: RunLifecycle, { key, error, backoffMs }: EventOf<"backoff">): void {
  const { steps, line } = lifecycle;
  const step = steps.update(steps.require(key), (ticket) => line.limiters.release(ticket));
  const failures = (step.failures ?? 0) + 1;
  const lastError = String(error).slice(0, jobLimits.errorLength);
  endAfter(lifecycle, step, backoffAfter(failures, backoffMs, lifecycle.context.random), { failures, lastError });
}

function settle(lifecycle: RunLifecycle, { key, outcome: given }: EventOf<"settle">): void {
  const { run, steps } = lifecycle;
  const step = steps.require(key);
  const arrived = step.at === undefined ? undefined : outcomeOf(step);
  const outcome = requireOutcome(arrived ?? given);
  const signal = given?.signal === undefined ? undefined : takeStop(lifecycle, step);
  steps.close(step);
  if (outcome.error === undefined) endEvents(lifecycle, key);
  // An outcome that has arrived is counted already.
  run.sizeBytes -= step.value?.length ?? 0;
  record(lifecycle, step, signal === undefined ? outcome : { ...outcome, signal });
}

/** Returns the name of the signal. A sibling may have taken it already, and a wait that listens gets it, too. */
function takeStop(lifecycle: RunLifecycle, { names: [name = ""] = [] }: StoredStep): string {
  const { run, tables } = lifecycle;
  const signal = receiversOf(tables, run).has(name) ? undefined : firstSignal(tables, run, name);
  if (signal !== undefined) removeSignal(tables, run, signal);
  return name;
}

function record(
  { run, tables, context }: RunLifecycle,
  {
    key,
    startedAt,
    failures,
    lastError,
    child,
    awaited = child,
  }: Pick<StoredStep, "key" | "startedAt"> & Partial<StoredStep>,
  outcome: StepOutcome,
): void {
  run.sizeBytes += outcome.value.length;
  append(tables, run, { key, startedAt, endedAt: context.now, ...outcome, failures, lastError, awaited });
}

function giveUp(lifecycle: RunLifecycle, ending: Exclude<Ending, { readonly type: "wait" }>, report: RunReport): void {
  const { code, staysOn = false } = report;
  switch (ending.type) {
    case "leave":
      return lifecycle.leave();
    case "pause":
      lifecycle.pause(String(ending.error).slice(0, jobLimits.errorLength), staysOn);
      return notePause(lifecycle, code);
    case "end":
      return end(lifecycle, ending, report);
  }
}

/** A clean-up whose step has failed is not done, so its run must stay in sight. */
function end(
  lifecycle: RunLifecycle,
  { outcome, failedSteps = [], continues }: Extract<Ending, { readonly type: "end" }>,
  { code, staysOn }: RunReport,
): void {
  const { run, tables } = lifecycle;
  if (run.isCancelling === true && failedSteps.length === 0)
    return lifecycle.end("cancelled", cancelledOutcome(lifecycle.name));
  if (continues === true) return continueWith(lifecycle, requireOutcome(outcome).value);
  if (outcome.error === undefined) return lifecycle.end("completed", requireOutcome(outcome));
  run.failedBy = code;
  failedSteps.forEach(({ key, isHandled, child }, order) =>
    tables.failedSteps.put({ token: run.token, order, key, isHandled, child }),
  );
  lifecycle.end("failed", requireOutcome(outcome), staysOn);
}

function failIfTooLarge(lifecycle: RunLifecycle): void {
  const limit = exceededLimitOf(lifecycle.run);
  if (limit === undefined) return;
  const advice = "return run.continueWith(input) when run.isLong is true, or divide its work among children";
  lifecycle.end("failed", failureOf(new RangeError(`the run ${lifecycle.run.id} has more than ${limit}; ${advice}`)));
}

function requireOutcome(outcome: StepOutcome | undefined): StepOutcome {
  if (typeof outcome?.value !== "string" || outcome.value.length > workflowLimits.valueBytes) {
    throw new TypeError("outcome: expected an encoded value");
  }
  const { value, error } = outcome;
  return error === undefined ? { value } : { value, error: error.slice(0, jobLimits.errorLength) };
}
