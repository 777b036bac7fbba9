/** What the dialogs for one run say and do. Each keeps the run as it was when the dialog opened. */
import type { RunDetails, RunSummary, ShownRun } from "@synod/cli/console-api";
import type { JSX } from "preact";
import { Offer, type Question } from "../confirmation.tsx";
import { act } from "../server.ts";

export function shownRun(workflow: string, { id, startedAt }: RunSummary): ShownRun {
  return { workflow, id, startedAt: String(startedAt) };
}

export function TryNow({ name }: { readonly name: ShownRun }): JSX.Element {
  const question = {
    verb: "Try now",
    title: `Try the run ${name.id} now?`,
    consequence: "Its steps that have failed get their next attempt at once.",
    perform: () => act("retry-run", name),
    done: "Its backoff was ended.",
  };
  return <Offer label="Try now…" question={question} />;
}

export function retrying(name: ShownRun, { state }: RunDetails): Question {
  return {
    verb: "Retry the run",
    title: `Retry the run ${name.id}?`,
    consequence:
      state === "paused"
        ? "It is replayed now. It pauses again unless the cause of its error is gone."
        : "Its failed steps and children get all their attempts again. Steps that have succeeded do not run again.",
    perform: () => act("retry-run", name),
    done: "The run was retried.",
  };
}

/** A signal with another name would be kept, and surprise a later wait. */
export function signalling({ workflow, id }: ShownRun, awaited: RunDetails["awaited"]): Question {
  return {
    verb: "Send the signal",
    title: `Send a signal to the run ${id}?`,
    consequence: "The wait that is open now gets this value, unless its schema refuses it. That cannot be taken back.",
    fields: (
      <>
        <label>
          Name
          <select name="wait">
            {awaited.map(({ name }, at) => (
              <option value={at}>{name}</option>
            ))}
          </select>
        </label>
        <label>
          Value, as JSON
          <input name="value" required defaultValue="true" autocomplete="off" spellcheck={false} />
        </label>
      </>
    ),
    perform(field) {
      const { name = "", since } = awaited[Number(field("wait"))] ?? {};
      return act("signal-run", { workflow, id, name, since: String(since), value: field("value") });
    },
    done: "The signal was sent.",
  };
}

export function cancelling(name: ShownRun): Question {
  return {
    verb: "Cancel the run",
    title: `Cancel the run ${name.id}?`,
    consequence: "It ends for good when an instance has run its catch and finally, and so do its children.",
    isDestructive: true,
    perform: () => act("cancel-run", name),
    done: "The cancel was sent.",
  };
}

export function forcing(name: ShownRun): Question {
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

export function removing(name: ShownRun): Question {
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
