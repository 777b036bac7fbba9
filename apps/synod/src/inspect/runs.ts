/** `synod runs`: lists workflows and their runs, and shows, signals, cancels, retries or removes a run. */
import { plainFlag } from "@synod/cli/command-line";
import { NameNotFound } from "@synod/client/internal";
import type { RunSummary } from "@synod/workflows/internal";
import type { RunListOptions, RunStatus } from "@synod/workflows/internal/worker";
import * as Option from "effect/Option";
import * as Command from "effect/cli/Command";
import * as Flag from "effect/cli/Flag";
import { showTime } from "../time-flag.ts";
import { answering, commonFlags, dataWord, described, firstOf, limitFlag, maxCompared } from "./answering.ts";
import { requireName, word, type Asking, type Shown } from "./answering.ts";
import { idOrFilter, onAll, requireIdOrFilter, yesFlag } from "./bulk-command.ts";
import type { BulkAction } from "./bulk.ts";
import { moreLines, showBackoff, showDuration, table } from "./text.ts";
import { awaitedSignals, showRun } from "./timeline.ts";

const states = ["running", "waiting", "paused", "completed", "failed", "cancelled"] as const;
const workflowWord = word("WORKFLOW", "The name of a workflow");
const runWords = { workflow: workflowWord, id: word("ID", "The id of a run") };
const done = { lines: ["OK"], data: true };
const filterFlags = {
  state: Flag.Literals("state", [...states, "retrying", "unserved"]).pipe(
    Flag.withDescription(
      "Only the runs in this state. Retrying ones have a step in a backoff, and unserved ones lack an instance",
    ),
    Flag.optional,
  ),
  tag: Flag.KeyValuePair("tag").pipe(
    Flag.withDescription("Only the runs with this tag, such as tenant=acme"),
    Flag.optional,
  ),
};
const actionWords = { workflow: workflowWord, id: idOrFilter("run"), ...filterFlags, yes: yesFlag, ...commonFlags };

interface FilterWords {
  readonly state: Option.Option<NonNullable<RunListOptions["state"]>>;
  readonly tag: Option.Option<Readonly<Record<string, string>>>;
}

interface ActionWords extends FilterWords {
  readonly workflow: string;
  readonly id: Option.Option<string>;
  readonly yes: boolean;
}

interface RunName {
  readonly workflow: string;
  readonly id: string;
}

const workflows = Command.make(
  "workflows",
  commonFlags,
  answering(async ({ cluster, options }) => {
    const all = await cluster.inspect().workflows(options);
    const rows = all.map(({ name, counts, retrying, unserved, oldestWaitingMs: waitedMs }) => {
      return [
        name,
        ...states.map((state) => counts[state]),
        retrying,
        unserved,
        waitedMs === undefined ? "-" : showDuration(waitedMs),
      ];
    });
    return {
      lines: table(["workflow", ...states, "retrying", "unserved", "oldest wait"], rows, "no workflows"),
      data: all,
    };
  }),
).pipe(described("lists the workflows, with the number of runs in each state"));

const list = Command.make(
  "list",
  {
    workflow: workflowWord,
    ...filterFlags,
    limit: limitFlag("runs"),
    ...commonFlags,
  },
  answering(async (asking, { workflow, limit, ...words }) => {
    const wanted = { ...filterOf(words), isNewestFirst: true, ...asking.options };
    const { items: runs, hasMore } = await firstOf(asking.cluster.workflow(workflow).list(wanted), limit);
    if (runs.length === 0) await requireWorkflow(asking, workflow);
    const rows = runs.map((run) => [run.id, run.state, showTime(run.startedAt), troubleOf(run)]);
    const lines = table(["run", "state", "started", "error"], rows, "no such runs");
    return { lines: [...lines, ...moreLines(hasMore)], data: { runs, hasMore } };
  }),
).pipe(described("lists the runs of a workflow, beginning with the newest"));

const show = Command.make(
  "show",
  { ...runWords, ...commonFlags },
  answering(async (asking, name) => {
    const run = await runOf(asking, name);
    const refusal =
      run.state === "failed" ? await asking.cluster.inspect().retryRefusal(name, asking.options) : undefined;
    return { lines: showRun(name.workflow, run, asking.commandLine, refusal), data: run };
  }),
).pipe(described("prints the steps of a run with results and errors, and what it waits for"));

const signal = Command.make(
  "signal",
  {
    ...runWords,
    name: word("SIGNAL", "The name of the signal"),
    value: dataWord("VALUE", "Its value, as JSON. Default: true"),
    early: plainFlag("early").pipe(Flag.withDescription("Send it although the run does not wait for it yet")),
    ...commonFlags,
  },
  answering(async (asking, { workflow, id, name, value, early }) => {
    const run = await runOf(asking, { workflow, id });
    const awaited = awaitedSignals(run);
    // A misspelled signal would be stored, and never be taken.
    if (!early && run.state !== "completed" && run.state !== "cancelled" && !awaited.includes(name)) {
      throw new NameNotFound(
        `the run ${id} does not wait for the signal ${name} (--early sends it anyway)`,
        name,
        awaited,
      );
    }
    const { cluster, options } = asking;
    const sent = Option.getOrUndefined(value);
    const since = run.waitsFor.findLast(({ signals }) => signals.includes(name))?.startedAt;
    if (!early && since !== undefined && run.endedAt === undefined) {
      if (await cluster.inspect().answer({ workflow, id, signal: name, since }, sent, options)) return done;
      throw new Error(`the run ${id} has gone on meanwhile, and did not get the signal; look at it again`);
    }
    const isDone = await cluster.workflow(workflow).signal(id, name, sent, options);
    return isDone ? done : refuse(asking, { workflow, id }, "it takes no more signals");
  }),
).pipe(
  described(
    "sends a signal to a run",
    "If its schema refuses the value, the run goes on waiting, and runs show says why",
  ),
);

const cancel = Command.make(
  "cancel",
  {
    ...actionWords,
    force: plainFlag("force").pipe(Flag.withDescription("End them at once, so that no catch or finally runs")),
  },
  answering((asking, { force, ...words }) =>
    oneOrAll(asking, words, force ? "force-cancel" : "cancel", async ({ workflow, id }) => {
      if (await asking.cluster.workflow(workflow).cancel(id, { force, ...asking.options })) return done;
      const { state, endedAt } = await runOf(asking, { workflow, id });
      if (endedAt !== undefined) throw new Error(`the run ${id} is ${state}; only a run under way can be cancelled`);
      throw new Error(`the run ${id} is already being cancelled; --force ends it without its clean-up`);
    }),
  ),
).pipe(described("cancels runs and their descendants", "They end when an instance has run their catch and finally"));

const retry = Command.make(
  "retry",
  actionWords,
  answering((asking, words) =>
    oneOrAll(asking, words, "retry", async (name) => {
      const isDone = await asking.cluster.workflow(name.workflow).retry(name.id, asking.options);
      return isDone ? done : refuse(asking, name, "only a run that is failed, paused or in a backoff can be retried");
    }),
  ),
).pipe(described("repeats the failed steps and children of runs, tries paused ones, or ends backoffs"));

const remove = Command.make(
  "remove",
  actionWords,
  answering((asking, words) =>
    oneOrAll(asking, words, "remove", async (name) => {
      const isDone = await asking.cluster.workflow(name.workflow).remove(name.id, asking.options);
      return isDone ? done : refuse(asking, name, "only a run that has ended can be removed, so cancel it first");
    }),
  ),
).pipe(described("deletes runs that have ended", "Nothing is undone, and their ids can start new runs"));

async function oneOrAll(
  asking: Asking,
  words: ActionWords,
  action: BulkAction,
  onOne: (name: RunName) => Promise<Shown>,
): Promise<Shown> {
  const { workflow, id, state, tag, yes } = words;
  requireIdOrFilter(Option.isSome(id), Option.isSome(state) || Option.isSome(tag), "--state or --tag");
  if (Option.isSome(id)) return onOne({ workflow, id: id.value });
  await requireWorkflow(asking, workflow);
  return onAll(asking, { workflow, ...filterOf(words) }, action, yes);
}

function filterOf({ state, tag }: FilterWords): Pick<RunListOptions, "state" | "tags"> {
  return { state: Option.getOrUndefined(state), tags: Option.getOrUndefined(tag) };
}

function troubleOf({ error, backoff, isUnserved }: RunSummary): string | undefined {
  if (isUnserved && error === undefined) return "no instance works on its workflow";
  return error ?? (backoff && `${backoff.step}: ${showBackoff(backoff)}`);
}

async function requireWorkflow({ cluster, options }: Asking, workflow: string): Promise<void> {
  requireName(`there is no workflow ${workflow}`, workflow, await cluster.inspect().workflows(options));
}

async function runOf(asking: Asking, { workflow, id }: RunName): Promise<RunStatus> {
  const runs = asking.cluster.workflow(workflow);
  const run = await runs.get(id, asking.options);
  if (run !== undefined) return run;
  await requireWorkflow(asking, workflow);
  const { items } = await firstOf(runs.list({ isNewestFirst: true, ...asking.options }), maxCompared);
  throw new NameNotFound(
    `the workflow ${workflow} has no run ${id}`,
    id,
    items.map((each) => each.id),
  );
}

async function refuse(asking: Asking, name: RunName, rule: string): Promise<never> {
  throw new Error(`the run ${name.id} is ${(await runOf(asking, name)).state}; ${rule}`);
}

export const runsCommand = Command.make("runs").pipe(
  described("lists workflows and runs, and shows, signals, cancels, retries or removes a run"),
  Command.withSubcommands([workflows, list, show, signal, cancel, retry, remove]),
);
