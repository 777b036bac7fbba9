import type { JobRow } from "@synod/cli/console-api";
import type { QueueSummary } from "@synod/jobs/internal";
import type { JobState } from "@synod/jobs/internal/worker";
import type { JSX } from "preact";
import { linkTo, type Parameters } from "../address.ts";
import { mayWrite, Offer } from "../confirmation.tsx";
import { Live } from "../live.tsx";
import { Badge, CountLink, Facts, Heading, Pages, Search, StateFilter, Table, Value } from "../parts.tsx";
import { act } from "../server.ts";
import { showDuration } from "../words.ts";

const countOf = (state: JobState) => (row: QueueSummary) => (
  <CountLink count={row[state]} state={state} link={linkTo("jobs", { queue: row.name, state })} />
);

export function Queues(): JSX.Element {
  return (
    <>
      <Heading title="Queues" />
      <Live view="queues">
        {({ queues }) => (
          <Table
            rows={queues}
            keyOf={({ name }) => name}
            columns={{
              Queue: ({ name }) => <a href={linkTo("jobs", { queue: name, state: "waiting" })}>{name}</a>,
              Waiting: countOf("waiting"),
              Delayed: countOf("delayed"),
              Active: countOf("active"),
              "Dead letters": countOf("dead"),
              "Longest wait": ({ oldestWaitingMs }) => oldestWaitingMs !== undefined && showDuration(oldestWaitingMs),
            }}
            empty="No queue has jobs."
          />
        )}
      </Live>
    </>
  );
}

export function Jobs({ parameters }: { readonly parameters: Parameters }): JSX.Element {
  const { queue = "", state = "waiting" } = parameters;
  const isDead = state === "dead";
  return (
    <>
      <Heading title={queue} trail={[["Queues", linkTo("queues")]]}>
        <Search label="Id of a job" linkOf={(id) => linkTo("job", { queue, id })} />
      </Heading>
      <Live view="jobs" parameters={{ ...parameters, state }}>
        {({ rows, next, counts }) => (
          <>
            <StateFilter counts={counts} chosen={state} linkOf={(each) => linkTo("jobs", { queue, state: each })} />
            <Table<JobRow>
              rows={rows}
              keyOf={({ id }) => id}
              columns={{
                Job: ({ id }) => <a href={linkTo("job", { queue, id })}>{id}</a>,
                Data: ({ data }) => <code>{data}</code>,
                Attempts: ({ attempts }) => attempts,
                ...(isDead && { Error: ({ error }) => <span class="error">{error}</span> }),
                ...(isDead && mayWrite.value && { Action: ({ id }) => <Retry queue={queue} id={id} /> }),
              }}
              empty={`There are no ${isDead ? "dead letters" : `${state} jobs`} here.`}
            />
            <Pages next={next} />
          </>
        )}
      </Live>
    </>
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
                <Facts facts={{ State: <Badge state={job.state} />, Attempts: job.attempts, Key: job.key }} />
                {job.state === "dead" && <Retry queue={queue} id={id} />}
              </div>
              {job.error !== undefined && <p class="callout bad">{job.error}</p>}
              <Value title="Data" text={job.data} />
            </>
          )
        }
      </Live>
    </>
  );
}

function Retry({ queue, id }: { readonly queue: string; readonly id: string }): JSX.Element {
  const question = {
    verb: "Retry the job",
    title: `Retry the job ${id}?`,
    consequence: "It gets all its attempts again, and a worker runs it.",
    perform: () => act("retry-job", { queue, id }),
    done: "The job is back in its queue.",
  };
  return <Offer label="Retry…" question={question} />;
}
