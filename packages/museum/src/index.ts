/**
 * The museum of known consensus bugs. Each exhibit puts a bug back into the correct code, for the simulator to find.
 * Also describes, links and shows single runs, with or without a bug.
 */
export type { Exhibit } from "./exhibit.ts";
export { exhibits } from "./exhibits.ts";
export { smallBasic } from "./explored/basic.ts";
export { smallCheap } from "./explored/cheap.ts";
export { smallCommit } from "./explored/commit.ts";
export { smallDerecho } from "./explored/derecho.ts";
export { smallFast } from "./explored/fast.ts";
export { smallMembers } from "./explored/members.ts";
export { smallMulti } from "./explored/multi.ts";
export { smallTwoPhase } from "./explored/two-phase.ts";
export * from "./explored/clusters.ts";
export { filmSteps } from "./explored/film.ts";
export { bugsFound } from "./explored/known-bugs.ts";
export { openingOf } from "./explored/opening.ts";
export * from "./explored/ruling.ts";
export type * from "./explored/small-cluster.ts";
export * from "./explored/small-run.ts";
export * from "./explored/step-link.ts";
export * from "./seed-film.ts";
export * from "./seed-link.ts";
export * from "./seeds.ts";
export { acquit, mostSeeds, visit, type Acquittal, type Visit } from "./tour.ts";
