/** One run of a workflow: why it is where it is, and what can be done about that. */
import type { RunDetails, RunName } from "@synod/cli/console-api";
import type { JSX } from "preact";
import { linkTo, type Parameters } from "../address.ts";
import { Offer } from "../confirmation.tsx";
import { Live } from "../live.tsx";
import { Badge, Facts, Heading, Pages, Table, Value, ValueLine } from "../parts.tsx";
import { counted, showCount, showDuration, showLimit, showTime } from "../words.ts";
import { cancelling, forcing, removing, retrying, shownRun, signalling, TryNow } from "./run-questions.tsx";
import { TagLinks } from "./tags.tsx";
import { Timeline } from "./timeline.tsx";
import { standingOfRun, Unserved } from "./workflows.tsx";

export function Run({ parameters }: { readonly parameters: Parameters }): JSX.Element {
  const { workflow = "", id = "" } = parameters;
  return (
    <>
      <Heading
        title={id}
        trail={[
          ["Workflows", linkTo("workflows")],
          [workflow, linkTo("runs", { workflow })],
        ]}
      />
      <Live view="run" parameters={parameters}>
        {({ run }) =>
          run === undefined ? (
            <p class="card empty">
              The workflow has no run with this id. A completed or cancelled run is kept for a day by default.
            </p>
          ) : (
            <Details name={{ workflow, id }} run={run} />
          )
        }
      </Live>
    </>
  );
}

export function RunValue({ parameters }: { readonly parameters: Parameters }): JSX.Element {
  const { workflow = "", id = "", name = "", step } = parameters;
  const trail = [
    ["Workflows", linkTo("workflows")],
    [workflow, linkTo("runs", { workflow })],
    [id, linkTo("run", { workflow, id })],
  ] as const;
  return (
    <>
      <Heading title={name} trail={trail} />
      <Live view="run-value" parameters={parameters} pauseMs={10_000}>
        {({ value }) =>
          value === undefined ? (
            <p class="card empty">The run no longer has this value in that place.</p>
          ) : (
            <Value title={step === undefined ? "Value" : "Result"} text={value} />
          )
        }
      </Live>
    </>
  );
}

interface RunProps {
  readonly name: RunName;
  readonly run: RunDetails;
}

function Details({ name, run }: RunProps): JSX.Element {
  const { state, startedAt, endedAt, error, earlier, later, limit, parent, tags, continuations, retryRefusal } = run;
  return (
    <>
      <div class="summary">
        <Facts
          facts={{
            State: <Badge state={standingOfRun(run)} />,
            "Waits for": limit && showLimit(limit),
            Started: showTime(startedAt),
            Duration: showDuration((endedAt ?? Date.now()) - startedAt),
            Continued: continuations === 0 ? undefined : counted(continuations, "time"),
            Parent: parent && <a href={linkTo("run", { ...parent })}>{parent.id}</a>,
            Tags:
              Object.keys(tags).length === 0 ? undefined : <TagLinks tags={tags} list={{ workflow: name.workflow }} />,
          }}
        />
        <Offers name={name} run={run} />
      </div>
      {run.isUnserved && <Unserved />}
      {error !== undefined && <p class={`callout ${state === "paused" ? "warn" : "bad"}`}>{error}</p>}
      {retryRefusal !== undefined && <p class="callout sentence">{retryRefusal}.</p>}
      <section>
        <h2>Steps</h2>
        <Timeline name={name} run={run} />
        <nav class="pages" aria-label="Pages">
          {earlier > 0 && (
            <a href={linkTo("run", { ...name, before: String(earlier) })}>{counted(earlier, "earlier step")}</a>
          )}
          {later > 0 && <a href={linkTo("run", { ...name })}>The latest steps</a>}
        </nav>
      </section>
      {run.inbox.count > 0 && <Inbox name={name} run={run} />}
      {run.children.count > 0 && <Children run={run} />}
      <Value title="Input" text={run.input} />
      <Value title="Result" text={run.result} />
    </>
  );
}

function Offers({ name: { workflow }, run }: RunProps): JSX.Element {
  const { state, endedAt, backoff, awaited, retryRefusal } = run;
  const name = shownRun(workflow, run);
  const mayRetry = state === "paused" || (state === "failed" && retryRefusal === undefined);
  return (
    <div class="buttons">
      {mayRetry && <Offer label="Retry…" question={retrying(name, run)} />}
      {backoff !== undefined && <TryNow name={name} />}
      {awaited.length > 0 && <Offer label="Send a signal…" question={signalling(name, awaited)} />}
      {endedAt === undefined && <Offer label="Cancel…" question={cancelling(name)} />}
      {endedAt === undefined && <Offer label="Cancel by force…" question={forcing(name)} />}
      {endedAt !== undefined && <Offer label="Remove…" question={removing(name)} />}
    </div>
  );
}

function Inbox({ name: runName, run: { inbox } }: RunProps): JSX.Element {
  return (
    <section>
      <h2>Signals that it has not taken</h2>
      <Table
        rows={inbox.first.map((signal, at) => ({ ...signal, at }))}
        keyOf={({ at }) => at}
        columns={{
          Signal: ({ name }) => name,
          Value: ({ name, value, at }) => (
            <ValueLine
              line={value}
              link={linkTo("run-value", { ...runName, name, signal: String(at), begins: value.text })}
            />
          ),
        }}
        empty=""
      />
      {inbox.count > inbox.first.length && (
        <p class="quiet">and {showCount(inbox.count - inbox.first.length)} later ones</p>
      )}
    </section>
  );
}

function Children({ run: { children } }: Pick<RunProps, "run">): JSX.Element {
  return (
    <section>
      <h2>
        Children <span class="quiet">{showCount(children.count)}</span>
      </h2>
      <Table
        rows={children.rows}
        keyOf={({ workflow, id }) => JSON.stringify([workflow, id])}
        columns={{
          Run: (child) => <a href={linkTo("run", { ...child })}>{child.id}</a>,
          Workflow: ({ workflow }) => workflow,
        }}
        empty="There are no children here."
      />
      <Pages next={children.next} />
    </section>
  );
}
