/** The steps of a run, each with a bar that shows its part of the run's time. */
import type { RunDetails, RunName, StepRow } from "@synod/cli/console-api";
import type { JSX } from "preact";
import { linkTo } from "../address.ts";
import { ValueLine } from "../parts.tsx";
import { counted, showDue, showDuration, showLimit, showTime } from "../words.ts";

export function Timeline({ name: runName, run }: { readonly name: RunName; readonly run: RunDetails }): JSX.Element {
  const { steps } = run;
  if (steps.length === 0) return <p class="card empty">It has stored no step.</p>;
  const runEnd = run.endedAt ?? Date.now();
  const shareOf = (ms: number): string => `${(100 * ms) / Math.max(1, runEnd - run.startedAt)}%`;
  return (
    <ol class="card timeline" aria-label="Steps">
      {steps.map((step, at) => {
        const { kind, name, startedAt, endedAt = runEnd, error, result, child } = step;
        const { tone, text } = standingOf(step, run);
        return (
          <li class={tone}>
            <div class="what">
              <p>
                <strong>{name || kind}</strong> {name && <span class="quiet">{kind}</span>}{" "}
                {child !== undefined && <a href={linkTo("run", { workflow: name, id: child })}>{child}</a>}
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
                {originOf(step)}
                {error}
              </p>
            )}
            {result !== undefined && (
              <p class="why">
                <span class="quiet">{kind === "signal" ? "Value" : "Result"}: </span>
                <ValueLine
                  line={result}
                  link={linkTo("run-value", { ...runName, name, step: String(run.earlier + at), begins: result.text })}
                />
              </p>
            )}
          </li>
        );
      })}
    </ol>
  );
}

/** Where an error comes from that has not ended its step. */
function originOf({ kind, attempts, until, limit, isFailed }: StepRow): string {
  if (isFailed) return "";
  if (kind === "signal") return "A value was refused: ";
  const failed = (until ?? limit) === undefined ? attempts - 1 : attempts;
  return failed > 0 ? `Attempt ${failed}: ` : "";
}

function standingOf(step: StepRow, run: RunDetails): { readonly tone: string; readonly text: string } {
  const { kind, name, attempts, endedAt, until, limit, signal, error, isFailed, isTimedOut } = step;
  const after = attempts > 1 ? ` after ${counted(attempts, "attempt")}` : "";
  if (isFailed) return { tone: "bad", text: `Failed${after}` };
  if (isTimedOut) return { tone: "warn", text: "Timed out without this signal" };
  if (endedAt !== undefined) {
    if (kind === "signal")
      return { tone: "good", text: `The signal ${signal === name ? "" : `${signal} `}has arrived` };
    return { tone: "good", text: signal === undefined ? `Done${after}` : `Stopped by the signal ${signal}` };
  }
  if (run.endedAt !== undefined) return { tone: "", text: "Unfinished when the run ended" };
  const tone = error === undefined ? "busy" : "warn";
  if (limit !== undefined) return { tone, text: `Waits for ${showLimit(limit)}` };
  if (kind === "step" && until !== undefined) return { tone, text: `Attempt ${attempts + 1} is due ${showDue(until)}` };
  return { tone, text: waitOf(step) };
}

function waitOf({ kind, attempts, until }: StepRow): string {
  switch (kind) {
    case "signal":
      return `Waits for this signal${until === undefined ? "" : `; times out ${showDue(until)}`}`;
    case "sleep":
      return `Sleeps${until === undefined ? "" : `; wakes ${showDue(until)}`}`;
    case "child":
      return "Waits for this run";
    case "step":
      return `Attempt ${attempts} has not ended`;
    default:
      return "Under way";
  }
}
