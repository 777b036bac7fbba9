/** Formats reports of explorations for people: the result, the limits, and the steps that break a rule. */
import { filmSteps, writeStepLink, type Explored } from "@synod/museum/internal";
import { tell, type Film } from "@synod/stage/internal";
import { count, table } from "./show.ts";
import type { ExploreReport } from "../explore/report.ts";

export function showExplored(report: ExploreReport): string {
  const { protocol, exhibit, states, interrupted, violations } = report;
  const target = exhibit === undefined ? protocol : `${protocol} with ${exhibit}`;
  const searched = showSearched(report);
  const [violation] = violations;
  if (violation === undefined) {
    const soFar = report.isRuleBroken ? "a rule is broken; let it finish to get the steps" : "no violation until then";
    const verdict = interrupted
      ? `${target}, INTERRUPTED after ${count(states)} states: ${soFar}`
      : `${target}: no violation in any of ${count(states)} states`;
    return [verdict, ...searched, "", verdict].join("\n");
  }
  const { rule, replay, play, explored } = violation;
  return [
    `${target}: ${rule}`,
    ...searched,
    "",
    "the fewest steps that break the rule:",
    "",
    ...showSteps(filmSteps(explored)),
    "",
    "to see them in the playground:",
    `  ${play}`,
    "",
    `VIOLATION: ${rule}`,
    "again with",
    `  ${replay}`,
  ].join("\n");
}

/** The states and limits of each case, and the time. */
export function showSearched({ cases, wallSeconds, threads }: Omit<ExploreReport, "violations">): readonly string[] {
  const limits = cases.map(({ bounds }) =>
    Object.entries(bounds)
      .map(([name, number]) => `${number} ${number === 1 ? name.replace(/ies$/, "y").replace(/s$/, "") : name}`)
      .join(", "),
  );
  const areAlike = new Set(limits).size === 1;
  const rows = table(
    cases.map(({ what, states: visited }) => [what, count(visited), visited === 1 ? "state" : "states"]),
  );
  return [
    "",
    ...rows.flatMap((row, index) => (areAlike ? [row] : [row, `  with ${limits[index]}`])),
    "",
    ...(areAlike && limits[0] !== "" ? [`explored: ${limits[0]}`] : []),
    `${wallSeconds.toFixed(1)} s on ${threads} ${threads === 1 ? "thread" : "threads"}`,
  ];
}

/** One line for each step. */
export function showSteps({ messages, notes, moments, play }: Film): readonly string[] {
  const told = tell(messages, play.protocol);
  const width = String(moments.length).length;
  return moments.flatMap((_, at) => {
    const noted = notes
      .filter((note) => note.at === at)
      .map(({ text }) => `${text.slice(0, 1).toUpperCase()}${text.slice(1)}.`);
    const said = [...noted, ...(told.get(at) ?? []).map(({ deed }) => deed)];
    return said.length === 0 ? [] : [`  ${String(at).padStart(width)}  ${said.join(" ")}`];
  });
}

export function replayCommand(explored: Explored): string {
  return `npx synod replay ${writeStepLink(explored)}`;
}

export function playCommand(explored: Explored): string {
  return `npx synod play ${writeStepLink(explored)}`;
}
