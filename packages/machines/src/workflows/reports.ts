/** Stores what an instance reports about a run. */
import { callByName } from "../defined/definition.ts";
import { decodeData } from "../jobs/job-data.ts";
import { jobLimits, requireText, requireWhole } from "../jobs/limits.ts";
import { runQueueOf } from "../jobs/queue-state.ts";
import { queues } from "../jobs/queues.ts";
import { failureOf } from "./failure.ts";
import { encodeEntry, partsOfKey } from "./journal.ts";
import type { Ending, Receipt, RunReport, StepEvent, StepOutcome } from "./journal.ts";
import { encodeValue, workflowLimits } from "./limits.ts";
import { arrivalsOf } from "./reads.ts";
import { Life, type StoredStep, type WorkflowContext, type Workflows } from "./run-state.ts";

type EventOf<Type> = Extract<StepEvent, { readonly type: Type }>;

export function advance(all: Workflows, report: RunReport, context: WorkflowContext): Receipt {
  const { job, hold, events, ending } = report;
  const life = Life.of(all, report, context);
  if (life === undefined || job === "" || life.run.job !== job) return { status: "over", arrivals: [] };
  const { run } = life;
  const isHeld = context.machine(queues).holds({ queue: runQueueOf(report.workflow), id: job, hold });
  if (!isHeld || run.revision !== report.revision) return { status: isHeld ? "stale" : "lost", arrivals: [] };
  run.revision += 1;
  noteProgress(life, report);
  if (ending?.type !== "pause") life.enter("running");
  for (const event of events) {
    apply(life, event);
    failIfTooLarge(life);
    if (run.job === "") break;
  }
  if (run.job !== "" && ending !== undefined) giveUp(life, ending);
  if (run.job !== "") return { status: "held", arrivals: arrivalsOf(run) };
  return { status: run.state === "waiting" ? "waiting" : "over", arrivals: [] };
}

/** The same for a report that a full cluster accepts, too. */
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
  report: Omit<RunReport, "hold" | "events" | "ending"> & { readonly error: string },
  context: WorkflowContext,
): void {
  const life = Life.of(all, report, context);
  if (life?.run.job !== report.job || life.run.revision !== report.revision || report.job === "") return;
  giveUp(life, { type: "pause", error: report.error });
}

export function makesRoom({ events, ending }: RunReport): boolean {
  const isLast = ending !== undefined && ending.type !== "wait";
  return isLast && events.every(({ type }) => type !== "call" && type !== "child");
}

/** Only a run that loses its instances without any progress fails for that. A long one may outlive many. */
function noteProgress({ run, context }: Life, { workflow, job, hold, events }: RunReport): void {
  if (run.hold === 0) run.hold = hold;
  if (run.hold === hold || !events.some(({ type }) => type === "settle")) return;
  context.machine(queues).acquit({ queue: runQueueOf(workflow), id: job });
  run.hold = hold;
}

function apply(life: Life, event: StepEvent): void {
  const { key } = event;
  if (!/^[a-z]+ \d+ /.test(key)) throw new TypeError("key: expected the key of a step");
  switch (event.type) {
    case "step":
      return begin(life, key);
    case "changed":
      open(life, key);
      return settle(life, key, { value: "" });
    case "sleep":
      return setTimer(life, key, open(life, key), event.durationMs);
    case "signal":
      return awaitSignal(life, event);
    case "call":
      open(life, key);
      return life.arrive(key, call(life, event));
    case "child":
      return startChild(life, event);
    case "backoff":
      return backOff(life, event);
    case "settle":
      return settle(life, key, event.outcome);
  }
}

function open({ run, context }: Life, key: string): StoredStep {
  requireText("step", key, 2 * jobLimits.nameLength);
  if (run.open?.[key] !== undefined) throw new RangeError(`the run ${run.id} has asked twice for ${key}`);
  const step: StoredStep = { startedAt: context.now, revision: run.revision };
  (run.open ??= {})[key] = step;
  run.openCount += 1;
  return step;
}

/** An attempt begins. The step is open already after a backoff or a takeover. */
function begin(life: Life, key: string): void {
  if (life.run.open?.[key] !== undefined) life.acknowledge(key);
  else open(life, key);
}

function setTimer(life: Life, key: string, step: StoredStep, delayMs: number): void {
  requireWhole("a delay", delayMs, 0, 2 * jobLimits.durationMs);
  if (delayMs === 0) return life.arrive(key, outcomeWhenDue(key));
  step.until = life.context.now + delayMs;
  step.timer = life.context.after(delayMs).due({ ...life.name, key });
}

export function outcomeWhenDue(key: string): StepOutcome | undefined {
  return partsOfKey(key).kind === "step" ? undefined : { value: "" };
}

function awaitSignal(life: Life, { key, timeoutMs }: EventOf<"signal">): void {
  const [{ run }, step, { name }] = [life, open(life, key), partsOfKey(key)];
  const { signals = [] } = run;
  const index = signals.findIndex((each) => each.name === name);
  const [early] = index === -1 ? [] : signals.splice(index, 1);
  if (early !== undefined) {
    run.sizeBytes -= early.value.length;
    life.arrive(key, { value: early.value });
  } else if (timeoutMs !== undefined) setTimer(life, key, step, timeoutMs);
}

function call({ context }: Life, { machine, version, command, input }: EventOf<"call">): StepOutcome {
  return Reflect.get(context, callByName)(
    { machine, version, name: command, input: decodeData(input) },
    (answer: unknown) => ({ value: encodeValue(`the answer of ${command}`, answer) }),
    failureOf,
  );
}

function startChild(life: Life, { key, id, input }: EventOf<"child">): void {
  const [{ all, context }, step, name] = [life, open(life, key), { workflow: partsOfKey(key).name, id }];
  const known = Life.of(all, name, context);
  if (known?.run.token === life.run.token && name.workflow === life.workflow.name) {
    return life.arrive(key, failureOf(new RangeError(`the run ${id} cannot be its own child; give that another id`)));
  }
  const { run: child } = known ?? Life.start(all, name, input, context);
  if (known === undefined) step.child = id;
  if (child.outcome === undefined) (child.parents ??= []).push({ ...life.name, token: life.run.token, key });
  else life.arrive(key, { ...child.outcome });
}

function backOff(life: Life, { key, error, backoffMs }: EventOf<"backoff">): void {
  const step = openStep(life, key);
  const { failures = 0 } = step;
  const doubled = Math.min(backoffMs * 2 ** Math.min(failures, 32), Math.max(backoffMs, jobLimits.backoffMs));
  step.failures = failures + 1;
  step.lastError = String(error).slice(0, jobLimits.errorLength);
  setTimer(life, key, step, Math.floor(doubled * (1 + life.context.random() / 2)));
}

function settle(life: Life, key: string, given: StepOutcome | undefined): void {
  const { run, context } = life;
  const { startedAt, failures, lastError, outcome = given } = openStep(life, key);
  const { value, error } = checked(outcome);
  if (--run.openCount === 0) run.open = undefined;
  else delete run.open?.[key];
  if (given === undefined) life.acknowledge(key);
  else run.sizeBytes += value.length;
  run.journal.push(encodeEntry({ key, value, error, startedAt, endedAt: context.now, failures, lastError }));
}

function giveUp(life: Life, ending: Ending): void {
  if (ending.type === "pause") life.pause(String(ending.error).slice(0, jobLimits.errorLength));
  else if (ending.type === "end") {
    if (ending.failedStep !== undefined) life.run.failedStep = ending.failedStep;
    life.end(ending.outcome.error === undefined ? "completed" : "failed", checked(ending.outcome));
  } else if (life.run.arrived === undefined) life.wait();
}

function failIfTooLarge(life: Life): void {
  const { journal, openCount, sizeBytes, id } = life.run;
  const isTooLong = journal.length + openCount > workflowLimits.steps;
  if (!isTooLong && sizeBytes <= workflowLimits.runBytes) return;
  const limit = isTooLong ? `${workflowLimits.steps} steps` : `${workflowLimits.runBytes} bytes of results`;
  const advice = "divide its work among other runs, which it can start with run.start";
  life.end("failed", failureOf(new RangeError(`the run ${id} has more than ${limit}; ${advice}`)));
}

function openStep({ run }: Life, key: string): StoredStep {
  const step = run.open?.[key];
  if (step === undefined) throw new RangeError(`the run ${run.id} has not asked for ${key}`);
  return step;
}

function checked(outcome: StepOutcome | undefined): StepOutcome {
  if (typeof outcome?.value !== "string" || outcome.value.length > workflowLimits.valueBytes) {
    throw new TypeError("outcome: expected an encoded value");
  }
  const { value, error } = outcome;
  return error === undefined ? { value } : { value, error: error.slice(0, jobLimits.errorLength) };
}
