import type { BulkAction, RunGroup, RunSummary, WorkflowSummary } from "@synod/cli/console-api";
import type { JSX } from "preact";
import { linkTo, type Parameters } from "../address.ts";
import { mayWrite } from "../confirmation.tsx";
import { Live } from "../live.tsx";
import { Badge, CountLink, Heading, NameSearch, Pages, Search, StateFilter, Table } from "../parts.tsx";
import { showDue, showDuration, showTime } from "../words.ts";
import { BulkOffers } from "./bulk.tsx";
import { shownRun, TryNow } from "./run-questions.tsx";
import { TagFilter, TagLinks } from "./tags.tsx";

const countOf =
  (state: RunGroup) =>
  ({ name, counts, retrying, unserved }: WorkflowSummary) => (
    <CountLink
      count={{ ...counts, retrying, unserved }[state]}
      state={state}
      link={linkTo("runs", { workflow: name, state })}
    />
  );

export function Workflows({ parameters }: { readonly parameters: Parameters }): JSX.Element {
  return (
    <>
      <Heading title="Workflows">
        <NameSearch />
      </Heading>
      <Live view="workflows" parameters={parameters}>
        {({ rows, next }) => (
          <>
            <Table
              rows={rows}
              keyOf={({ name }) => name}
              columns={{
                Workflow: ({ name }) => <a href={linkTo("runs", { workflow: name })}>{name}</a>,
                Running: countOf("running"),
                Waiting: countOf("waiting"),
                Retrying: countOf("retrying"),
                Unserved: countOf("unserved"),
                Paused: countOf("paused"),
                Failed: countOf("failed"),
                Completed: countOf("completed"),
                Cancelled: countOf("cancelled"),
                "Oldest wait": ({ oldestWaitingMs }) => oldestWaitingMs !== undefined && showDuration(oldestWaitingMs),
              }}
              empty="There are no workflows here."
            />
            {rows.some(({ retrying, unserved }) => retrying + unserved > 0) && (
              <p class="quiet">
                A retrying run waits for the next attempt of a step that has failed, and an unserved one for an
                instance. They also count in another column.
              </p>
            )}
            <Pages next={next} />
          </>
        )}
      </Live>
    </>
  );
}

const consequences: Readonly<Record<BulkAction, string>> = {
  retry: "Failed runs repeat their failed steps, paused ones are replayed, and those in a backoff are tried now.",
  cancel: "Those under way end for good when an instance has run their catch and finally, and so do their children.",
  "force-cancel":
    "Those under way end at once and for good, and so do their children. No catch or finally runs, so nothing is undone.",
  remove: "Those that have ended are deleted for good. Nothing is undone, and their ids can start new runs.",
};

function actionsFor(state: string | undefined): readonly BulkAction[] {
  if (state === undefined) return ["retry", "cancel", "remove"];
  if (state === "failed") return ["retry", "remove"];
  if (state === "completed" || state === "cancelled") return ["remove"];
  return state === "retrying" || state === "paused" ? ["retry", "cancel", "force-cancel"] : ["cancel", "force-cancel"];
}

export function Runs({ parameters }: { readonly parameters: Parameters }): JSX.Element {
  const { workflow = "", state, tags } = parameters;
  const offers = actionsFor(state).map((action) => [action, consequences[action]] as const);
  return (
    <>
      <Heading title={workflow} trail={[["Workflows", linkTo("workflows")]]}>
        <Search label="Id of a run" isRequired linkOf={(id) => linkTo("run", { workflow, id })} />
      </Heading>
      <Live view="runs" parameters={parameters}>
        {({ rows, next, counts }) => (
          <>
            <StateFilter
              counts={counts}
              chosen={state ?? "all"}
              isCounted={tags === undefined}
              linkOf={(each) => linkTo("runs", { workflow, state: each === "all" ? undefined : each, tags })}
            />
            <div class="summary">
              <TagFilter list={parameters} />
              <BulkOffers filter={{ workflow, state, tags }} offers={rows.length === 0 ? [] : offers} />
            </div>
            {rows.some(({ isUnserved }) => isUnserved) && <Unserved />}
            <RunTable rows={rows} list={parameters} />
            <Pages next={next} />
          </>
        )}
      </Live>
    </>
  );
}

function RunTable({ rows, list }: { readonly rows: readonly RunSummary[]; readonly list: Parameters }): JSX.Element {
  const { workflow = "", state = "", tags } = list;
  const mayTry = mayWrite.value && rows.some(({ backoff }) => backoff !== undefined);
  return (
    <Table<RunSummary>
      rows={rows}
      keyOf={({ id }) => id}
      columns={{
        Run: (run) => (
          <>
            <a href={linkTo("run", { workflow, id: run.id })}>{run.id}</a>
            <div>
              <TagLinks tags={run.tags} list={list} />
            </div>
          </>
        ),
        State: (run) => <Badge state={standingOfRun(run)} />,
        Started: ({ startedAt, endedAt }) => (
          <>
            <p class="time">{showTime(startedAt)}</p>
            <p class="quiet">
              {endedAt === undefined
                ? `${showDuration(Date.now() - startedAt)} ago`
                : `took ${showDuration(endedAt - startedAt)}`}
            </p>
          </>
        ),
        Error: ({ error, backoff }) => (
          <>
            {(backoff?.error ?? error) !== undefined && <p class="error">{backoff?.error ?? error}</p>}
            {backoff && (
              <p class="quiet">
                Attempt {backoff.attempts + 1} of {backoff.step} is due {showDue(backoff.nextAt)}
              </p>
            )}
          </>
        ),
        ...(mayTry && { Action: (run) => run.backoff && <TryNow name={shownRun(workflow, run)} /> }),
      }}
      empty={`There are no ${state} runs ${tags === undefined ? "" : "with these tags "}here.`}
    />
  );
}

/** Its state, unless that would hide its trouble. */
export function standingOfRun({ state, backoff, isUnserved }: RunSummary): RunGroup {
  if (isUnserved) return "unserved";
  return backoff === undefined ? state : "retrying";
}

export function Unserved(): JSX.Element {
  return (
    <p class="callout warn">
      No instance works on this workflow. Start one that defines it, and its runs go on by themselves.
    </p>
  );
}
