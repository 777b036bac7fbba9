/** The steps of a run, each with a bar that shows its part of the run's time. */
import type { RunDetails } from "@synod/cli/console-api";
import type { StepStatus } from "@synod/workflows/internal/worker";
import type { JSX } from "preact";
import { counted, showDue, showDuration, showTime } from "../words.ts";

export function Timeline({ run }: { readonly run: RunDetails }): JSX.Element {
  const steps = [...run.steps, ...(run.later === 0 ? run.waitsFor : [])];
  if (steps.length === 0) {
    const why = run.state === "running" ? " If it stays so, check that an instance with this workflow runs." : "";
    return <p class="card empty">It has stored no step.{why}</p>;
  }
  const runEnd = run.endedAt ?? Date.now();
  const shareOf = (ms: number): string => `${(100 * ms) / Math.max(1, runEnd - run.startedAt)}%`;
  return (
    <ol class="card timeline" aria-label="Steps">
      {steps.map((step) => {
        const { kind, name, startedAt, endedAt = runEnd, attempts, error, isFailed } = step;
        const { tone, text } = standingOf(step, run);
        return (
          <li class={tone}>
            <div class="what">
              <p>
                <strong>{name || kind}</strong> {name && <span class="quiet">{kind}</span>}
              </p>
              <p class="standing">{text}</p>
            </div>
            <div class="track" aria-hidden="true">
              <span style={{ flexBasis: shareOf(startedAt - run.startedAt) }} />
              <span class="bar" style={{ flexBasis: shareOf(endedAt - startedAt) }} />
            </div>
            <p class="when">
              {showDuration(endedAt - startedAt)} <span class="quiet">{showTime(startedAt)}</span>
            </p>
            {error !== undefined && (
              <p class={tone === "good" ? "why quiet" : "why error"}>
                {!isFailed && `Attempt ${step.until === undefined ? attempts - 1 : attempts}: `}
                {error}
              </p>
            )}
          </li>
        );
      })}
    </ol>
  );
}

function standingOf(step: StepStatus, run: RunDetails): { readonly tone: string; readonly text: string } {
  const { kind, attempts, endedAt, until, isFailed, isTimedOut } = step;
  const after = attempts > 1 ? ` after ${counted(attempts, "attempt")}` : "";
  if (isFailed) return { tone: "bad", text: `Failed${after}` };
  if (isTimedOut) return { tone: "warn", text: "Timed out without this signal" };
  if (endedAt !== undefined)
    return { tone: "good", text: kind === "signal" ? "The signal has arrived" : `Done${after}` };
  if (run.endedAt !== undefined) return { tone: "", text: "Unfinished when the run ended" };
  if (kind === "step" && until !== undefined) {
    return { tone: "warn", text: `Attempt ${attempts + 1} is due ${showDue(until)}` };
  }
  return { tone: "busy", text: waitOf(step) };
}

function waitOf({ kind, attempts, until }: StepStatus): string {
  switch (kind) {
    case "signal":
      return `Waits for this signal${until === undefined ? "" : `; times out ${showDue(until)}`}`;
    case "sleep":
      return `Sleeps${until === undefined ? "" : `; wakes ${showDue(until)}`}`;
    case "child":
      return "Waits for a run of this workflow";
    case "step":
      return `Attempt ${attempts} has not ended`;
    default:
      return "Under way";
  }
}
