/** The machine of all job queues of a cluster. It also has the leases and the limiters of runs. */
import { defineBuiltIn, QueueFull, requireText } from "@synod/machines/internal";
import { jobLimits } from "../limits.ts";
import { keepAlive, type LeaseName } from "../tasks/leases.ts";
import type { TicketName } from "../tasks/limiters.ts";
import { newLine, sizeOfLine, type LineContext, type LineRow } from "../tasks/line.ts";
import { newTask, type Stage } from "../tasks/task.ts";
import { limitOfKey, ticketOf } from "../tasks/ticket.ts";
import { checkLease, work, type TaskNews, type WorkerReport } from "../tasks/work.ts";
import { decodeData, sameAsData } from "./job-data.ts";
import { queueTables, sizeOf, type JobLine, type QueueTables, type StoredJob, type TakenJob } from "./job-line.ts";
import { countsOf, listed, page, summaries } from "./job-lists.ts";
import { Jobs, queuesName } from "./jobs.ts";
import { checkedSettings, defaultJobSettings, requireOwnQueue, timerQueueOf } from "./new-job.ts";
import type { JobSettings, NewJob } from "./new-job.ts";

interface JobName {
  readonly queue: string;
  readonly id: string;
}

/** What the schema of a worker has made of a job that was added without one. */
export interface StoredOutput extends JobName, Pick<TakenJob, "hold"> {
  readonly output: string;
}

export const queues = defineBuiltIn(import.meta, {
  name: queuesName,
  version: 6,
  tables: queueTables,
  errors: { QueueFull },
  commands: {
    add: Jobs.command(add),
    configure,
    retry: Jobs.command((jobs, name: JobName) =>
      change(jobs, name, ["dead", "retrying"], (line, job) => {
        if (name.queue.startsWith(timerQueueOf(""))) return setTimerAgain(line, job, jobs.context);
        line.retry(job);
      }),
    ),
    remove: Jobs.command((jobs, name: JobName) =>
      change(jobs, name, ["blocked", "delayed", "retrying", "waiting", "dead"], (line, job) => line.remove(job)),
    ),
    // Workers send the following commands.
    work: Jobs.command((jobs, report: WorkerReport) => {
      const line = jobs.lineOf(report.queue);
      return work(line, report, (job, news) => end(line, job, news));
    }),
    storeOutput: Jobs.command(storeOutput),
    keepAlive,
    // Timers and other machines run the following commands.
    alarm: Jobs.command((jobs, queue: string) => jobs.lineOf(queue).ring()),
    checkLease: Jobs.command((jobs, name: LeaseName) => checkLease(jobs.leases, name, (queue) => jobs.lineOf(queue))),
    refill: Jobs.command(({ limiters }, _: undefined) => limiters.refill()),
    grant: Jobs.command(({ limiters }, names: readonly TicketName[]) => names.forEach((name) => limiters.grant(name))),
    deadLetterTimer: Jobs.command(deadLetterTimer),
  },
  queries: {
    counts: ({ lines }, name: string) => countsOf(lines.get(name) ?? newLine(name)),
    summaries,
    hasWaiting: ({ lines }, name: string) => (lines.get(name)?.waiting ?? 0) > 0,
    job(tables, { queue, id }: JobName) {
      const job = tables.jobs.get([queue, id]);
      return job && listed(tables, job);
    },
    page,
  },
});

/** Stores the settings that are given. The others stay, so that programs need not know each other's. */
function configure(
  { options }: QueueTables,
  { queue, ...given }: Partial<JobSettings> & { readonly queue: string },
): void {
  requireOwnQueue(queue);
  options.put({ ...options.get(queue), queue, ...checkedSettings(given) });
}

/** Returns false for a duplicate. */
function add(jobs: Jobs, input: NewJob): boolean {
  const { tables, context } = jobs;
  const { queue, id, key, data, output, trace } = input;
  requireOwnQueue(queue);
  requireText("id", id);
  if (key !== undefined) requireText("key", key);
  requireText("data", data, jobLimits.dataBytes);
  if (output !== undefined) requireOutput(output);
  if (trace !== undefined) requireText("trace", trace, jobLimits.traceLength);
  const ticket = ticketOf(input);
  const settings = { ...defaultJobSettings, ...tables.options.get(queue), ...checkedSettings(input) };
  const keepIdMs = input.isNamed === true ? settings.keepIdMs : (input.keepIdMs ?? 0);
  const line = jobs.lineOf(queue);
  if (line.peek(id) !== undefined) return false;
  const job: StoredJob = { queue, id, ...newTask, data, ...ticket };
  if (output !== undefined) job.output = output;
  if (settings.attempts !== defaultJobSettings.attempts) job.attempts = settings.attempts;
  if (settings.backoffMs !== defaultJobSettings.backoffMs) job.backoffMs = settings.backoffMs;
  if (keepIdMs !== 0) job.keepIdMs = keepIdMs;
  if (key !== undefined) job.limits = [limitOfKey(queue, key), ...(job.limits ?? [])];
  if (trace !== undefined) job.trace = trace;
  requireRoom(tables, line.row, sizeOf(job), settings);
  jobs.limiters.declare(job);
  line.add(job);
  line.join(job, context.now + settings.delayMs);
  return true;
}

function requireRoom(
  { lines }: QueueTables,
  line: LineRow,
  sizeBytes: number,
  { maxJobs, maxBytes }: JobSettings,
): void {
  const jobs = sizeOfLine(line);
  let limit: string | undefined;
  if (jobs >= maxJobs) limit = `it may have ${maxJobs} jobs (maxJobs)`;
  else if (line.sizeBytes + sizeBytes > maxBytes) limit = `it may have ${maxBytes} bytes (maxBytes)`;
  else if (jobs === 0 && lines.count() >= jobLimits.queues) limit = `only ${jobLimits.queues} queues may have jobs`;
  if (limit === undefined) return;
  throw new QueueFull(
    `the queue ${line.name} is full: ${limit}. Its ${line.dead} dead letters and ${line.completed} ids of completed jobs count, too. ` +
      "Add workers, remove dead letters, or lower keepIdMs",
  );
}

function end(line: JobLine, job: StoredJob, [, , outcome, error, isFinal]: TaskNews): void {
  if (outcome === "completed") line.complete(job);
  else line.fail(job, String(error).slice(0, jobLimits.errorLength), isFinal);
}

/** Returns false if the hold has ended. A full queue takes the output too, because it could otherwise never become empty. */
function storeOutput(jobs: Jobs, input: StoredOutput): boolean {
  const { queue, id, hold, output } = input;
  requireOutput(output);
  if (jobs.tables.jobs.get([queue, id])?.hold !== hold) return false;
  return change(jobs, input, ["active", "waiting", "blocked"], (line, job) =>
    line.setContent(job, { data: line.contentOf(job).data, output }),
  );
}

function requireOutput(output: string): void {
  if (output !== sameAsData) requireText("output", output, jobLimits.dataBytes);
}

/** The executor calls this for a timer that has failed. */
function deadLetterTimer(jobs: Jobs, timer: Readonly<Record<"machine" | "id" | "data" | "error", string>>): void {
  const queue = timerQueueOf(timer.machine);
  requireText("data", timer.data, Infinity);
  const line = jobs.lineOf(queue);
  // A machine that was removed begins again with the same ids.
  let id = String(timer.id);
  while (line.peek(id) !== undefined) id += "+";
  const job: StoredJob = { queue, id, ...newTask, data: timer.data, attempts: 1, attempt: 1 };
  line.add(job);
  line.fail(job, String(timer.error).slice(0, jobLimits.errorLength));
}

function setTimerAgain(line: JobLine, job: StoredJob, context: LineContext): void {
  const { command, input } = Object(decodeData(line.contentOf(job).data));
  const machine = job.queue.slice(timerQueueOf("").length);
  context.machineByName({ machine, version: 0 }).setTimer(command, input);
  line.remove(job);
}

/** Changes a job if it is in one of these stages, and returns whether it was. */
function change(
  jobs: Jobs,
  { queue, id }: JobName,
  stages: readonly Stage[],
  transition: (line: JobLine, job: StoredJob) => void,
): boolean {
  const line = jobs.lineOf(queue);
  const job = line.open(id);
  if (job === undefined || !stages.includes(job.stage)) return false;
  transition(line, job);
  return true;
}
