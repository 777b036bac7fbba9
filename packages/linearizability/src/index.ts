/**
 * Whether a history of concurrent operations is linearizable: the history in, a verdict out.
 */
export { checkHistory, type CheckOptions, type Verdict } from "./check.ts";
export { HistoryError, readHistory, writeHistory } from "./history-lines.ts";
export { History, type HistoryEvent, type Invocation } from "./history.ts";
export { keyValueModel, type Stored } from "./key-value-model.ts";
export { refused, UnknownOperation, type Model, type Effect, type Asked, type Answered } from "./model.ts";
