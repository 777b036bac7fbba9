/**
 * Whether a history of concurrent operations is linearizable: the history in, a verdict out.
 */
export { checkHistory, type CheckOptions, type Verdict } from "./check.ts";
export { HistoryError, readHistory, writeHistory } from "./history-lines.ts";
export * from "./history.ts";
export * from "./key-value-model.ts";
export * from "./model.ts";
