/** One run of a workflow: why it is where it is, and what can be done about that. */
import type { RunDetails, RunName } from "@synod/cli/console-api";
import type { JSX } from "preact";
import { linkTo, type Parameters } from "../address.ts";
import { Offer, type Question } from "../confirmation.tsx";
import { Live } from "../live.tsx";
import { Badge, Facts, Heading, Value } from "../parts.tsx";
import { act } from "../server.ts";
import { counted, showDuration, showTime } from "../words.ts";
import { Timeline } from "./timeline.tsx";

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

function Details({ name, run }: { readonly name: RunName; readonly run: RunDetails }): JSX.Element {
  const { state, startedAt, endedAt, error, earlier, later } = run;
  const awaited = [...new Set(run.waitsFor.flatMap((step) => (step.kind === "signal" ? step.name : [])))];
  const duration = showDuration((endedAt ?? Date.now()) - startedAt);
  return (
    <>
      <div class="summary">
        <Facts facts={{ State: <Badge state={state} />, Started: showTime(startedAt), Duration: duration }} />
        <div class="buttons">
          {(state === "failed" || state === "paused") && <Offer label="Retry…" question={retrying(name, run)} />}
          {endedAt === undefined && awaited.length > 0 && (
            <Offer label="Send a signal…" question={signalling(name, awaited)} />
          )}
          {endedAt === undefined && <Offer label="Cancel…" question={cancelling(name)} />}
          {endedAt === undefined && <Offer label="Cancel by force…" question={forcing(name)} />}
          {endedAt !== undefined && <Offer label="Remove…" question={removing(name)} />}
        </div>
      </div>
      {error !== undefined && <p class={`callout ${state === "paused" ? "warn" : "bad"}`}>{error}</p>}
      <section>
        <h2>Steps</h2>
        <Timeline run={run} />
        <nav class="pages" aria-label="Pages">
          {earlier > 0 && (
            <a href={linkTo("run", { ...name, before: String(earlier) })}>{counted(earlier, "earlier step")}</a>
          )}
          {later > 0 && <a href={linkTo("run", { ...name })}>The latest steps</a>}
        </nav>
      </section>
      <Value title="Input" text={run.input} />
      <Value title="Result" text={run.result} />
    </>
  );
}

function retrying(name: RunName, { state }: RunDetails): Question {
  return {
    verb: "Retry the run",
    title: `Retry the run ${name.id}?`,
    consequence:
      state === "paused"
        ? "It is replayed now. It pauses again unless the cause of its error is gone."
        : "Its failed steps and children get all their attempts again. Steps that have succeeded do not run again.",
    perform: () => act("retry-run", name),
    done: "The run is being retried.",
  };
}

/** A signal with another name would be kept, and surprise a later wait. */
function signalling(name: RunName, awaited: readonly string[]): Question {
  return {
    verb: "Send the signal",
    title: `Send a signal to the run ${name.id}?`,
    consequence: "The run continues with this value. That cannot be taken back.",
    fields: (
      <>
        <label>
          Name
          <select name="name">
            {awaited.map((each) => (
              <option value={each}>{each}</option>
            ))}
          </select>
        </label>
        <label>
          Value, as JSON
          <input name="value" required defaultValue="true" autocomplete="off" spellcheck={false} />
        </label>
      </>
    ),
    perform: (field) => act("signal-run", { ...name, name: field("name"), value: field("value") }),
    done: "The signal was sent.",
  };
}

function cancelling(name: RunName): Question {
  return {
    verb: "Cancel the run",
    title: `Cancel the run ${name.id}?`,
    consequence: "It ends for good when an instance has run its catch and finally, and so do its children.",
    isDestructive: true,
    perform: () => act("cancel-run", name),
    done: "The run is being cancelled.",
  };
}

function forcing(name: RunName): Question {
  return {
    verb: "Cancel without clean-up",
    title: `Cancel the run ${name.id} by force?`,
    consequence:
      "It ends at once and for good, and so do its children. No catch or finally runs, so nothing is undone.",
    isDestructive: true,
    perform: () => act("force-cancel-run", name),
    done: "The run was cancelled.",
  };
}

function removing(name: RunName): Question {
  return {
    verb: "Remove the run",
    title: `Remove the run ${name.id}?`,
    consequence:
      "It is deleted for good, with its steps and signals. Nothing is undone, and its id can start a new run.",
    isDestructive: true,
    perform: () => act("remove-run", name),
    done: "The run was removed.",
  };
}
