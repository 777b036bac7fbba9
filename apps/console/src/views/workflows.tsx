import type { RunState, WorkflowSummary } from "@synod/workflows/internal";
import type { JSX } from "preact";
import { linkTo, type Parameters } from "../address.ts";
import { Live } from "../live.tsx";
import { Badge, CountLink, Heading, Pages, Search, StateFilter, Table } from "../parts.tsx";
import { showDuration, showTime } from "../words.ts";

const countOf =
  (state: RunState) =>
  ({ name, counts }: WorkflowSummary) => (
    <CountLink count={counts[state]} state={state} link={linkTo("runs", { workflow: name, state })} />
  );

export function Workflows(): JSX.Element {
  return (
    <>
      <Heading title="Workflows" />
      <Live view="workflows">
        {({ workflows }) => (
          <Table
            rows={workflows}
            keyOf={({ name }) => name}
            columns={{
              Workflow: ({ name }) => <a href={linkTo("runs", { workflow: name })}>{name}</a>,
              Running: countOf("running"),
              Waiting: countOf("waiting"),
              Paused: countOf("paused"),
              Failed: countOf("failed"),
              Completed: countOf("completed"),
              Cancelled: countOf("cancelled"),
              "Oldest wait": ({ oldestWaitingMs }) => oldestWaitingMs !== undefined && showDuration(oldestWaitingMs),
            }}
            empty="No workflow has been defined or started."
          />
        )}
      </Live>
    </>
  );
}

export function Runs({ parameters }: { readonly parameters: Parameters }): JSX.Element {
  const { workflow = "", state } = parameters;
  return (
    <>
      <Heading title={workflow} trail={[["Workflows", linkTo("workflows")]]}>
        <Search label="Id of a run" linkOf={(id) => linkTo("run", { workflow, id })} />
      </Heading>
      <Live view="runs" parameters={parameters}>
        {({ rows, next, counts }) => (
          <>
            <StateFilter
              counts={{ all: Object.values(counts).reduce((sum, count) => sum + count), ...counts }}
              chosen={state ?? "all"}
              linkOf={(each) => linkTo("runs", { workflow, state: each === "all" ? undefined : each })}
            />
            <Table
              rows={rows}
              keyOf={({ id }) => id}
              columns={{
                Run: ({ id }) => <a href={linkTo("run", { workflow, id })}>{id}</a>,
                State: (run) => <Badge state={run.state} />,
                Started: ({ startedAt }) => showTime(startedAt),
                Duration: ({ startedAt, endedAt = Date.now() }) => showDuration(endedAt - startedAt),
                Error: ({ error }) => error !== undefined && <span class="error">{error}</span>,
              }}
              empty={`There are no ${state ?? ""} runs here.`}
            />
            <Pages next={next} />
          </>
        )}
      </Live>
    </>
  );
}
