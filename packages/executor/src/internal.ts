/** The names that only Synod's own packages use. They may change in any release. */
export { Batches } from "./dispatcher/batches.ts";
export { Dispatcher, type DispatcherOptions, type ExecutorLink } from "./dispatcher/dispatcher.ts";
export { codeFacts } from "./dispatcher/successors.ts";
export { Executor } from "./executor.ts";
export type { Figures, MachineFigures } from "./figures.ts";
export { inspectionName, type MachineSummary, type RowsRequest } from "./inspection.ts";
export type { StateEntry, StateKey, StatePage, StateRequest, ValueKind, ValueSummary } from "./state-pages.ts";
export {
  beginItem,
  endOfList,
  readClock,
  readItems,
  readReply,
  readSummary,
  writeClock,
  writeSummary,
} from "./batches/items.ts";
export type { Item, ItemKind, Summary } from "./batches/items.ts";
export { batchKind, encodeClaim, encodePart, MachineData } from "./batches/machine-data.ts";
export { faultOfNames, isDefinitions } from "./machine-list.ts";
export { Journal } from "./journal.ts";
export { Rows } from "./rows.ts";
export { Machine, type Roots } from "./machine.ts";
export type { Timer } from "./timers.ts";
export type { FailedBegin } from "./machines.ts";
export type { TablesCopy } from "./tables/copies.ts";
export { Catalog } from "./tables/catalog.ts";
export { tableSummaries, type IndexSummary, type TableSummary } from "./tables/summaries.ts";
export { TestNode, type TestTurn } from "./test-node.ts";
export { commandInvocation, invocationKind, type Abort, type Invocation, type Turn, type TurnResult } from "./turn.ts";
export { keySpace } from "./key-spaces.ts";
