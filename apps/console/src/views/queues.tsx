import type { BulkAction, JobGroup, JobName, JobRow, QueueSummary } from "@synod/cli/console-api";
import type { JSX } from "preact";
import { useLayoutEffect } from "preact/hooks";
import { linkTo, type Parameters } from "../address.ts";
import { mayWrite, Offer } from "../confirmation.tsx";
import { Live } from "../live.tsx";
import { Badge, CountLink, Facts, Heading, NameSearch, Pages, Search, StateFilter, Table, Value } from "../parts.tsx";
import { act } from "../server.ts";
import { showDue, showDuration, showLimit } from "../words.ts";
import { BulkOffers } from "./bulk.tsx";

const countOf = (state: JobGroup) => (row: QueueSummary) => (
  <CountLink count={row[state]} state={state} link={linkTo("jobs", { queue: row.name, state })} />
);

export function Queues({ parameters }: { readonly parameters: Parameters }): JSX.Element {
  return (
    <>
      <Heading title="Queues">
        <NameSearch />
      </Heading>
      <Live view="queues" parameters={parameters}>
        {({ rows, next }) => (
          <>
            <Table
              rows={rows}
              keyOf={({ name }) => name}
              columns={{
                Queue: ({ name, unserved }) => (
                  <>
                    <a href={linkTo("jobs", { queue: name })}>{name}</a>{" "}
                    {unserved > 0 && <span class="badge warn">no worker</span>}
                  </>
                ),
                Waiting: countOf("waiting"),
                Delayed: countOf("delayed"),
                "Of these, retrying": countOf("retrying"),
                Active: countOf("active"),
                "Dead letters": countOf("dead"),
                "Longest wait": ({ oldestWaitingMs }) => oldestWaitingMs !== undefined && showDuration(oldestWaitingMs),
              }}
              empty="There are no queues with jobs here."
            />
            <Pages next={next} />
          </>
        )}
      </Live>
    </>
  );
}

const removal = ["remove", "They are deleted for good. Those that a worker has by then are left alone."] as const;
const offers: Readonly<Record<JobGroup, readonly (readonly [BulkAction, string])[]>> = {
  waiting: [removal],
  delayed: [removal],
  retrying: [["retry", "They get their next attempt at once."], removal],
  active: [],
  dead: [["retry", "They get all their attempts again, and workers run them."], removal],
};

export function Jobs({ parameters }: { readonly parameters: Parameters }): JSX.Element {
  const { queue = "" } = parameters;
  return (
    <>
      <Heading title={queue} trail={[["Queues", linkTo("queues")]]}>
        <Search label="Id of a job" isRequired linkOf={(id) => linkTo("job", { queue, id })} />
      </Heading>
      <Live view="jobs" parameters={parameters}>
        {({ rows, next, state, counts }) =>
          parameters["state"] === undefined ? (
            <Forward link={linkTo("jobs", { queue, state })} />
          ) : (
            <>
              <div class="summary">
                <StateFilter counts={counts} chosen={state} linkOf={(each) => linkTo("jobs", { queue, state: each })} />
                <BulkOffers filter={{ queue, state }} offers={rows.length === 0 ? [] : offers[state]} />
              </div>
              <JobTable queue={queue} state={state} rows={rows} />
              <Pages next={next} />
            </>
          )
        }
      </Live>
    </>
  );
}

/** The state becomes part of the address, or the list would change to another one by itself. */
function Forward({ link }: { readonly link: string }): null {
  useLayoutEffect(() => location.replace(link), [link]);
  return null;
}

function JobTable({
  queue,
  state,
  rows,
}: {
  readonly queue: string;
  readonly state: JobGroup;
  readonly rows: readonly JobRow[];
}): JSX.Element {
  const hasErrors = rows.some(({ error, backoff }) => (error ?? backoff) !== undefined);
  const hasLimits = rows.some(({ limit }) => limit !== undefined);
  return (
    <Table<JobRow>
      rows={rows}
      keyOf={({ id }) => id}
      columns={{
        Job: ({ id }) => <a href={linkTo("job", { queue, id })}>{id}</a>,
        Data: ({ data }) => <code>{data}</code>,
        Attempts: ({ attempts }) => attempts,
        ...(hasLimits && { "Waits for": ({ limit }) => limit && showLimit(limit) }),
        ...(hasErrors && {
          Error: ({ error, backoff }) => (
            <>
              <p class="error">{backoff?.error ?? error}</p>
              {backoff && <p class="quiet">The next attempt is due {showDue(backoff.nextAt)}</p>}
            </>
          ),
        }),
        ...(hasErrors && mayWrite.value && { Action: (job) => <Retry queue={queue} job={job} /> }),
      }}
      empty={`There are no ${state === "dead" ? "dead letters" : `${state} jobs`} here.`}
    />
  );
}

export function Job({ parameters }: { readonly parameters: Parameters }): JSX.Element {
  const { queue = "", id = "" } = parameters;
  return (
    <>
      <Heading
        title={id}
        trail={[
          ["Queues", linkTo("queues")],
          [queue, linkTo("jobs", { queue })],
        ]}
      />
      <Live view="job" parameters={parameters}>
        {({ job }) =>
          job === undefined ? (
            <p class="card empty">The queue has no job with this id. It may be completed or removed.</p>
          ) : (
            <>
              <div class="summary">
                <Facts
                  facts={{
                    State: <Badge state={job.backoff === undefined ? job.state : "retrying"} />,
                    "Waits for": job.limit && showLimit(job.limit),
                    Attempts: job.attempts,
                    "Next attempt": job.backoff && showDue(job.backoff.nextAt),
                    Key: job.key,
                  }}
                />
                <div class="buttons">
                  <Retry queue={queue} job={job} />
                  {job.state !== "active" && job.state !== "completed" && <Remove queue={queue} id={id} />}
                </div>
              </div>
              {(job.backoff ?? job.error) !== undefined && <p class="callout bad">{job.backoff?.error ?? job.error}</p>}
              <Value title="Data" text={job.data} />
            </>
          )
        }
      </Live>
    </>
  );
}

function Retry({
  queue,
  job: { id, state, backoff },
}: {
  readonly queue: string;
  readonly job: JobRow;
}): JSX.Element | null {
  const perform = () => act("retry-job", { queue, id });
  const done = "The job was put back in its queue.";
  if (backoff !== undefined) {
    const consequence = "It gets its next attempt at once.";
    return (
      <Offer
        label="Try now…"
        question={{ verb: "Try now", title: `Try the job ${id} now?`, consequence, perform, done }}
      />
    );
  }
  if (state !== "dead") return null;
  const consequence = "It gets all its attempts again, and a worker runs it.";
  return (
    <Offer
      label="Retry…"
      question={{ verb: "Retry the job", title: `Retry the job ${id}?`, consequence, perform, done }}
    />
  );
}

function Remove(name: JobName): JSX.Element {
  const question = {
    verb: "Remove the job",
    title: `Remove the job ${name.id}?`,
    consequence: "It is deleted for good.",
    isDestructive: true,
    perform: () => act("remove-job", name),
    done: "The job was removed.",
  };
  return <Offer label="Remove…" question={question} />;
}
