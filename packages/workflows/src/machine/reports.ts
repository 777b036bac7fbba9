/** Stores what an instance reports about a run. */
import { decodeData, jobLimits, queues } from "@synod/jobs/internal";
import { requireText, requireWhole } from "@synod/machines/internal";
import { arrivalsOf } from "./arrivals.ts";
import { cancelledOutcome } from "./cancel.ts";
import { notePause } from "./deploys.ts";
import { failureOf } from "./failure.ts";
import { decodeEntry, encodeEntry, inputKey, startKeyOf, partsOfKey } from "./history.ts";
import type { Ending, Receipt, RunReport, StepEvent, StepOutcome } from "./history.ts";
import { encodeValue, workflowLimits } from "./limits.ts";
import {
  runQueueOf,
  RunLifecycle,
  type StoredRun,
  type StoredStep,
  type WorkflowContext,
  type Workflows,
} from "./run-state.ts";
import { sizeOfSignal } from "./signals.ts";

type EventOf<Type> = Extract<StepEvent, { readonly type: Type }>;

export function advance(all: Workflows, report: RunReport, context: WorkflowContext): Receipt {
  const { job, hold, events, ending } = report;
  if (typeof report.code !== "string") throw new TypeError("this instance has an earlier release of Synod; upgrade it");
  const lifecycle = RunLifecycle.of(all, report, context);
  if (lifecycle === undefined || job === "" || lifecycle.run.job !== job) return { status: "over", arrivals: [] };
  const { run } = lifecycle;
  const isHeld = context.machine(queues).holds({ queue: runQueueOf(report.workflow), id: job, hold });
  if (!isHeld || run.revision !== report.revision) return { status: isHeld ? "stale" : "lost", arrivals: [] };
  if (run.cancel !== undefined && report.isCancelling !== true) return { status: "cancelled", arrivals: [] };
  run.revision += 1;
  noteProgress(lifecycle, report);
  if (ending?.type !== "pause" && report.isLate !== true) lifecycle.enter("running");
  for (const event of events) {
    apply(lifecycle, event, report);
    if (run.outcome === undefined) failIfTooLarge(lifecycle);
    if (run.job === "") break;
  }
  if (run.job !== "" && ending !== undefined) giveUp(lifecycle, ending, report);
  if (run.job === job) return { status: "held", arrivals: arrivalsOf(run), hasSignals: run.signals !== undefined };
  return { status: run.state === "waiting" ? "waiting" : "over", arrivals: [] };
}

/** `advance` for a report that ends a run. It has a name of its own, so that a full cluster accepts it. */
export function finish(all: Workflows, report: RunReport, context: WorkflowContext): Receipt {
  if (!makesRoom(report)) throw new TypeError("finish: expected a report that ends a run, and starts nothing");
  return advance(all, report, context);
}

/**
 * Pauses a run whose call of a machine was aborted. That takes longer than a lease, so the instance has no hold any more. Without
 * this, one instance after another would repeat the call, and stop all machines each time.
 */
export function pauseAborted(
  all: Workflows,
  report: Pick<RunReport, "workflow" | "id" | "job" | "revision"> & { readonly error: string },
  context: WorkflowContext,
): void {
  const lifecycle = RunLifecycle.of(all, report, context);
  if (lifecycle?.run.job !== report.job || lifecycle.run.revision !== report.revision || report.job === "") return;
  lifecycle.pause(String(report.error).slice(0, jobLimits.errorLength));
}

export function makesRoom({ events, ending, isLate }: RunReport): boolean {
  const isLast = ending !== undefined && ending.type !== "wait";
  return (isLast || isLate === true) && events.every(({ type }) => type !== "call" && type !== "child");
}

/** Only a run that loses its instances without any progress fails for that. A long one may outlive many. */
function noteProgress({ run, context }: RunLifecycle, { workflow, job, hold, events }: RunReport): void {
  if (run.hold === 0) run.hold = hold;
  if (run.hold === hold || !events.some(({ type }) => type === "settle" || type === "take")) return;
  context.machine(queues).resetLosses({ queue: runQueueOf(workflow), id: job });
  run.hold = hold;
}

function apply(lifecycle: RunLifecycle, event: StepEvent, { code }: RunReport): void {
  const { key } = event;
  if (!/^[a-z]+ \d+ /.test(key)) throw new TypeError("key: expected the key of a step");
  switch (event.type) {
    case "step":
      return begin(lifecycle, key);
    case "changed":
      open(lifecycle, key);
      return settle(lifecycle, key, { value: code });
    case "cancel":
      lifecycle.closeSteps(event.spared);
      open(lifecycle, key);
      return settle(lifecycle, key, { value: encodeValue("the steps of a clean-up", event.spared) });
    case "sleep":
      return setTimer(lifecycle, key, open(lifecycle, key), event.durationMs);
    case "signal":
      return awaitSignal(lifecycle, event);
    case "listen":
      openStep(lifecycle, key);
      return void (lifecycle.run.listening ??= new Set()).add(key);
    case "ignore":
      return stopListening(lifecycle, key);
    case "take":
      return take(lifecycle, event);
    case "output":
      return storeOutput(lifecycle, event, code);
    case "call":
      open(lifecycle, key);
      return lifecycle.arrive(key, call(lifecycle, event));
    case "child":
      return startChild(lifecycle, event);
    case "backoff":
      return backOff(lifecycle, event);
    case "settle":
      return settle(lifecycle, key, event.outcome);
  }
}

export function open({ run, context }: RunLifecycle, key: string, startedAt = context.now): StoredStep {
  requireText("step", key, 2 * jobLimits.nameLength);
  if (run.open?.[key] !== undefined) throw new RangeError(`the run ${run.id} has asked twice for ${key}`);
  const step: StoredStep = { startedAt, revision: run.revision };
  (run.open ??= {})[key] = step;
  run.openCount += 1;
  return step;
}

/** An attempt begins. The step is open already after a backoff or a takeover. */
function begin(lifecycle: RunLifecycle, key: string): void {
  if (lifecycle.run.open?.[key] !== undefined) lifecycle.acknowledge(key);
  else open(lifecycle, key);
}

function setTimer(lifecycle: RunLifecycle, key: string, step: StoredStep, delayMs: number): void {
  requireWhole("a delay", delayMs, 0, 2 * jobLimits.durationMs);
  if (delayMs === 0) return lifecycle.arrive(key, outcomeWhenDue(key));
  step.until = lifecycle.context.now + delayMs;
  step.timer = lifecycle.context.after(delayMs).due({ ...lifecycle.name, key });
}

export function outcomeWhenDue(key: string): StepOutcome | undefined {
  return partsOfKey(key).kind === "step" ? undefined : { value: "" };
}

function awaitSignal(lifecycle: RunLifecycle, { key, timeoutMs, names }: EventOf<"signal">): void {
  const step = open(lifecycle, key);
  if (names !== undefined) step.names = names.slice(0, workflowLimits.signalNames).map(String);
  if (timeoutMs !== undefined) setTimer(lifecycle, key, step, timeoutMs);
}

function stopListening({ run }: RunLifecycle, key: string): void {
  if (run.listening?.delete(key) === true && run.listening.size === 0) run.listening = undefined;
}

function take(lifecycle: RunLifecycle, { key, order }: EventOf<"take">): void {
  const { run } = lifecycle;
  const step = openStep(lifecycle, key);
  const index = run.signals?.findIndex((each) => each.order === order) ?? -1;
  const [signal] = index === -1 ? [] : (run.signals?.splice(index, 1) ?? []);
  if (signal === undefined) throw new RangeError(`the run ${run.id} has no signal for ${key}`);
  if (run.signals?.length === 0) run.signals = undefined;
  run.sizeBytes -= sizeOfSignal(signal);
  // Its timeout may have come after the signal.
  step.outcome = undefined;
  settle(lifecycle, key, { value: signal.value, signal: step.names && signal.name });
}

function storeOutput({ run }: RunLifecycle, { key, value }: EventOf<"output">, checkedBy: string): void {
  requireText("output", value, workflowLimits.valueBytes);
  if (key === inputKey) {
    if (value !== run.input) run.output = value;
    run.checkedBy = checkedBy;
    run.checked = undefined;
    return;
  }
  const index = run.history.findLastIndex((each) => decodeEntry(each).key === key);
  const stored = run.history[index];
  if (stored === undefined) throw new RangeError(`the run ${run.id} has not taken ${key}`);
  const entry = decodeEntry(stored);
  const sent = value === entry.value ? undefined : entry.value;
  run.history[index] = encodeEntry({ ...entry, value, sent, checkedBy });
  if (sent !== undefined) run.sizeBytes += value.length;
}

function call({ context }: RunLifecycle, { machine, version, command, input }: EventOf<"call">): StepOutcome {
  const value = decodeData(input);
  const called = context.machineByName({ machine, version });
  try {
    return called.call(command, value, (answer) => ({ value: encodeValue(`the answer of ${command}`, answer) }));
  } catch (thrown) {
    return failureOf(thrown, called.errors);
  }
}

function startChild(lifecycle: RunLifecycle, { key, id, input, opensStart }: EventOf<"child">): void {
  const { all, run, context } = lifecycle;
  const name = { workflow: partsOfKey(key).name, id };
  const known = RunLifecycle.of(all, name, context);
  const retried = run.open?.[key];
  if (retried?.lacksId === true) {
    retried.lacksId = undefined;
    if (known !== undefined) return void context.after(0).retryChild({ ...lifecycle.name, key, child: id });
    lifecycle.closeStep(key);
  }
  if (opensStart === true) {
    open(lifecycle, startKeyOf(key));
    run.starts = (run.starts ?? 0) + 1;
    lifecycle.arrive(startKeyOf(key), { value: encodeValue("isDuplicate", known !== undefined) });
  }
  const child = known ?? RunLifecycle.start(all, { ...name, input }, context);
  if (known === undefined) child.run.startedBy = run.token;
  awaitChild(lifecycle, key, child, known === undefined);
}

/** Opens the step that waits for the outcome of another run. @param isOwn whether that is cancelled with this one */
export function awaitChild(lifecycle: RunLifecycle, key: string, { run: child }: RunLifecycle, isOwn: boolean): void {
  const step = open(lifecycle, key);
  if (child.token === lifecycle.run.token) {
    const mistake = new RangeError(`the run ${child.id} cannot be its own child; give that another id`);
    return lifecycle.arrive(key, failureOf(mistake));
  }
  if (isOwn) step.child = child.id;
  if (child.outcome === undefined) (child.parents ??= []).push({ ...lifecycle.name, token: lifecycle.run.token, key });
  else lifecycle.arrive(key, { ...child.outcome });
}

function backOff(lifecycle: RunLifecycle, { key, error, backoffMs }: EventOf<"backoff">): void {
  const step = openStep(lifecycle, key);
  const { failures = 0 } = step;
  const doubled = Math.min(backoffMs * 2 ** Math.min(failures, 32), Math.max(backoffMs, jobLimits.backoffMs));
  step.failures = failures + 1;
  step.lastError = String(error).slice(0, jobLimits.errorLength);
  setTimer(lifecycle, key, step, Math.floor(doubled * (1 + lifecycle.context.random() / 2)));
}

function settle(lifecycle: RunLifecycle, key: string, given: StepOutcome | undefined): void {
  const { run, context } = lifecycle;
  const { startedAt, failures, lastError, timer, outcome = given } = openStep(lifecycle, key);
  const checked = requireOutcome(outcome);
  if (timer !== undefined) context.cancel(timer);
  lifecycle.closeStep(key);
  stopListening(lifecycle, key);
  if (given !== undefined) run.sizeBytes += checked.value.length;
  const times = { startedAt, endedAt: context.now };
  run.history.push(encodeEntry({ key, ...checked, signal: given?.signal, ...times, failures, lastError }));
}

function giveUp(lifecycle: RunLifecycle, ending: Ending, { job, code, staysOn }: RunReport): void {
  const { run } = lifecycle;
  switch (ending.type) {
    case "wait":
      if (arrivalsOf(run).length === 0) lifecycle.wait();
      return;
    case "leave":
      run.job = "";
      return lifecycle.resume();
    case "pause":
      lifecycle.pause(String(ending.error).slice(0, jobLimits.errorLength));
      notePause(lifecycle, code);
      break;
    case "end":
      end(lifecycle, ending, code);
  }
  if (staysOn === true && (run.state === "paused" || run.state === "failed")) run.job = job;
}

/** A clean-up whose step has failed is not done, so its run must stay in sight. */
function end(
  lifecycle: RunLifecycle,
  { outcome, failedSteps = [] }: Extract<Ending, { readonly type: "end" }>,
  code: string,
): void {
  if (lifecycle.run.cancel !== undefined && failedSteps.length === 0)
    return lifecycle.end("cancelled", cancelledOutcome(lifecycle.name));
  if (outcome.error === undefined) return lifecycle.end("completed", requireOutcome(outcome));
  lifecycle.run.failure = { steps: failedSteps, code };
  lifecycle.end("failed", requireOutcome(outcome));
}

/** The limit that a run has passed, if any. */
export function exceededLimitOf({ history, openCount, starts = 0, sizeBytes }: StoredRun): string | undefined {
  if (history.length + openCount - starts > workflowLimits.steps) return `${workflowLimits.steps} steps`;
  return sizeBytes > workflowLimits.runBytes ? `${workflowLimits.runBytes} bytes of results` : undefined;
}

function failIfTooLarge(lifecycle: RunLifecycle): void {
  const limit = exceededLimitOf(lifecycle.run);
  if (limit === undefined) return;
  const advice = "divide its work among other runs, which it can start with run.start";
  lifecycle.end("failed", failureOf(new RangeError(`the run ${lifecycle.run.id} has more than ${limit}; ${advice}`)));
}

function openStep({ run }: RunLifecycle, key: string): StoredStep {
  const step = run.open?.[key];
  if (step === undefined) throw new RangeError(`the run ${run.id} has not asked for ${key}`);
  return step;
}

function requireOutcome(outcome: StepOutcome | undefined): StepOutcome {
  if (typeof outcome?.value !== "string" || outcome.value.length > workflowLimits.valueBytes) {
    throw new TypeError("outcome: expected an encoded value");
  }
  const { value, error } = outcome;
  return error === undefined ? { value } : { value, error: error.slice(0, jobLimits.errorLength) };
}
