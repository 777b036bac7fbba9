/** Shows the progress of a check as a bar on stderr, if stderr is a terminal. */
import * as Effect from "effect/Effect";
import type * as Scope from "effect/Scope";
import { openLine } from "@synod/cli/progress-line";
import type { Searched, SearchPlan } from "./search.ts";
import { sumOf, type Counts } from "./totals.ts";

/** The bar disappears when the scope closes. */
export const openSearchBar = Effect.fnUntraced(function* ({
  first,
  last,
  seconds,
}: SearchPlan): Effect.fn.Return<(searched: Searched) => void, never, Scope.Scope> {
  const began = performance.now();
  const elapsed = (): number => (performance.now() - began) / 1000;
  const total = seconds ?? last - first + 1;
  const show = yield* openLine(searchBar(0, undefined, 0));
  return ({ counts }) => {
    const now = elapsed();
    show(searchBar((seconds === undefined ? counts.seeds : now) / total, counts, now));
  };
});

export const openMuseumBar = Effect.fnUntraced(function* (
  total: number,
): Effect.fn.Return<(visited: number, caught: number) => void, never, Scope.Scope> {
  const barOf = (visited: number, caught: number): string =>
    `${showBar(visited / total)} ${visited}/${total} exhibits  ${caught} caught`;
  const show = yield* openLine(barOf(0, 0));
  return (visited, caught) => show(barOf(visited, caught));
});

const compact = new Intl.NumberFormat("en", { notation: "compact", maximumFractionDigits: 1 });

/** The bar fits into 80 columns, even after many hours. */
function searchBar(part: number, counts: Counts | undefined, seconds: number): string {
  const { seeds = 0, events = 0, simulatedSeconds = 0, faults = {} } = counts ?? {};
  const fields = [
    `${showBar(part)} ${Math.floor(Math.min(part, 1) * 100)}%`,
    `${seeds} seeds`,
    `${compact.format(events)} events`,
    `${compact.format(simulatedSeconds)} s`,
    `${compact.format(sumOf(faults))} faults`,
    `${compact.format(seconds > 0 ? events / seconds : 0)}/s`,
  ];
  return fields.join("  ");
}

const barColumns = 10;

function showBar(part: number): string {
  const full = Math.round(Math.min(part, 1) * barColumns);
  return "█".repeat(full) + "░".repeat(barColumns - full);
}
