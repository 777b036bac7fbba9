/** An action on all that a list matches: its confirmation, and the view of its progress. */
import { useSignal } from "@preact/signals";
import type { BulkAction, BulkProgress, ListFilter, Selected } from "@synod/cli/console-api";
import type { JSX } from "preact";
import { useEffect, useMemo } from "preact/hooks";
import { linkTo, type Parameters } from "../address.ts";
import { ask, asked, mayWrite, type Question } from "../confirmation.tsx";
import { Live } from "../live.tsx";
import { clearNotice, notify, notifyOfFailure } from "../notice.ts";
import { Badge, Facts, Heading } from "../parts.tsx";
import { act } from "../server.ts";
import { counted, showCount, showTime } from "../words.ts";
import { tagsOf } from "./tags.tsx";

const verbs: Readonly<Record<BulkAction, { readonly asked: string; readonly done: string }>> = {
  retry: { asked: "Retry", done: "Retried" },
  cancel: { asked: "Cancel", done: "Cancelled" },
  "force-cancel": { asked: "Cancel by force", done: "Cancelled by force" },
  remove: { asked: "Remove", done: "Removed" },
};

interface OffersProps {
  readonly filter: ListFilter;
  /** The actions, each with its consequence. */
  readonly offers: readonly (readonly [BulkAction, string])[];
}

export function BulkOffers({ filter, offers }: OffersProps): JSX.Element | null {
  const counting = useSignal<BulkAction | undefined>(undefined);
  const left = useMemo(() => new AbortController(), []);
  useEffect(() => () => left.abort(), [left]);
  if (!mayWrite.value || offers.length === 0) return null;

  const select = async (action: BulkAction, consequence: string): Promise<void> => {
    if (counting.value !== undefined) return;
    clearNotice();
    counting.value = action;
    const answer = await act("select", filter, left.signal);
    counting.value = undefined;
    // Another dialog must not change under the user's hands.
    if (left.signal.aborted || asked.value !== undefined) return;
    if ("trouble" in answer) notifyOfFailure(`${answer.trouble.title}: ${answer.trouble.detail}`);
    else if (answer.data.count === 0) notify("Nothing matches any more.");
    else ask(questionOf(filter, answer.data, action, consequence));
  };

  return (
    <div class="buttons" role="group" aria-label="All that match">
      <span class="quiet" aria-live="polite">
        {counting.value === undefined ? "All that match:" : "Counting…"}
      </span>
      {offers.map(([action, consequence]) => (
        <button
          type="button"
          aria-disabled={counting.value !== undefined}
          onClick={() => void select(action, consequence)}
        >
          {verbs[action].asked}…
        </button>
      ))}
    </div>
  );
}

function questionOf(
  filter: ListFilter,
  { selection, count }: Selected,
  action: BulkAction,
  consequence: string,
): Question {
  const verb = titleOf(filter, action, count);
  return {
    verb,
    title: `${verb}?`,
    consequence,
    isDestructive: action !== "retry",
    fields: (
      <p class="quiet">
        These are {describe(filter)}, as of {showTime(Date.now())}. It acts on no others
        {action === "retry" ? "" : ", and skips those that no longer match"}.
      </p>
    ),
    async perform() {
      const answer = await act("apply", { selection, action });
      if ("data" in answer) location.hash = linkTo(`${listOf(filter)}-bulk`, { selection });
      return answer;
    },
    done: "",
  };
}

export function Bulk({ parameters }: { readonly parameters: Parameters }): JSX.Element {
  return (
    <Live view="bulk" parameters={parameters} pauseMs={500}>
      {(progress) => <Progress progress={progress} selection={parameters["selection"] ?? ""} />}
    </Live>
  );
}

function Progress({
  progress,
  selection,
}: {
  readonly progress: BulkProgress;
  readonly selection: string;
}): JSX.Element {
  const { filter, action, state, error, count, done, skipped, refused, firstRefusal } = progress;
  const reached = done + skipped + refused;
  const trail =
    "queue" in filter
      ? ([
          ["Queues", linkTo("queues")],
          [filter.queue, linkTo("jobs", filter)],
        ] as const)
      : ([
          ["Workflows", linkTo("workflows")],
          [filter.workflow, linkTo("runs", filter)],
        ] as const);
  const stop = async (): Promise<void> => {
    const answer = await act("stop", { selection });
    if ("trouble" in answer) notifyOfFailure(`${answer.trouble.title}: ${answer.trouble.detail}`);
  };
  return (
    <>
      <Heading title={titleOf(filter, action, count)} trail={trail} />
      <p class="quiet">
        These were {describe(filter)}. {state === "running" && "The work goes on if you leave this page."}
      </p>
      <progress aria-label="Progress" max={count} value={reached} />
      <div class="summary">
        <Facts
          facts={{
            "This action": <Badge state={state} />,
            [verbs[action].done]: showCount(done),
            "Not in a state for it": skipped === 0 ? undefined : showCount(skipped),
            Refused: refused === 0 ? undefined : showCount(refused),
            Left: reached === count ? undefined : showCount(count - reached),
          }}
        />
        {state === "running" && (
          <button type="button" onClick={() => void stop()}>
            Stop
          </button>
        )}
      </div>
      {error !== undefined && (
        <p class="callout bad">It has ended early: {error}. Begin again at the list for those that are left.</p>
      )}
      {firstRefusal !== undefined && <p class="callout warn">The first refusal: {firstRefusal}</p>}
    </>
  );
}

function listOf(filter: ListFilter): "jobs" | "runs" {
  return "queue" in filter ? "jobs" : "runs";
}

/** "Cancel 1,200 runs by force". */
function titleOf(filter: ListFilter, action: BulkAction, count: number): string {
  const things = counted(count, "queue" in filter ? "job" : "run");
  return action === "force-cancel" ? `Cancel ${things} by force` : `${verbs[action].asked} ${things}`;
}

/** "the failed runs of checkout with tenant=acme". */
function describe(filter: ListFilter): string {
  if ("queue" in filter) return `the ${filter.state} jobs of ${filter.queue}`;
  const tags = Object.entries(tagsOf(filter.tags)).map(([name, value]) => `${name}=${value}`);
  const runs = filter.state === undefined ? "all runs" : `the ${filter.state} runs`;
  return `${runs} of ${filter.workflow}${tags.length === 0 ? "" : ` with ${tags.join(" and ")}`}`;
}
