/**
 * The compliance suites: they test a `Log` or `SnapshotStore` of your own.
 */
export { ComplianceError } from "./assert.ts";
export { logCompliance } from "./log-suite.ts";
export type { ComplianceCase, NewPlace, Place } from "./place.ts";
export { snapshotCompliance } from "./snapshot-suite.ts";
