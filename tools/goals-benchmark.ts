/**
 * Measures the figures for which the project has goals, and writes them to docs/benchmarks.md: `npm run benchmarks:goals`. It
 * takes eight minutes on an idle machine.
 */
import type { GoalFigure, GoalsReport } from "../packages/test-tools/src/bench/goals/measure-goals.ts";
import { bench, grouped, writeFigures } from "./figures.ts";

const { figures }: GoalsReport = JSON.parse(bench(["--goals", "--seconds", "10"]));
const result = ({ measured, reached }: GoalFigure["oneThread"]): string =>
  reached ? `**${grouped(measured)}**` : grouped(measured);

writeFigures("goals-benchmark.ts", [
  "| figure | kept | goal | a thread each | one thread |",
  "| --- | --- | ---: | ---: | ---: |",
  ...figures.map((each) => {
    const goal = `${each.bound} ${grouped(each.goal)}`;
    return `| ${[each.figure, each.kept, goal, result(each), result(each.oneThread)].join(" | ")} |`;
  }),
  "",
  "Figures in bold reach their goal.",
]);
