/**
 * The museum of known consensus bugs. Each exhibit puts a bug back into the correct code, for the simulator to find.
 * Also describes, links and shows single runs, with or without a bug.
 */
export type { Exhibit } from "./exhibit.ts";
export { exhibits } from "./exhibits.ts";
export { filmSeed } from "./seed-film.ts";
export { readSeedLink } from "./seed-link.ts";
export { executorOf, type SeedOptions, type SeedRun } from "./seeds.ts";
export { acquit, visit, type Acquittal, type Visit } from "./tour.ts";
