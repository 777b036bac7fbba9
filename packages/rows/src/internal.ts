/** The names that only Synod's own packages use. They may change in any release. */
export { BlockWriter, checksumOfRow, positionBytes, positionOf, readWrites, RowSum, sizeOfRow } from "./block.ts";
export { visitWrites, writePosition } from "./block.ts";
export { blocksOf, CheckedImport, endOfKeys } from "./copy.ts";
export { MemoryRows } from "./memory-rows.ts";
export { ReplicaRows, type RowLimits } from "./replica-rows.ts";
export { isSamePosition, noRows, RowsDamaged } from "./row-store.ts";
export type { Position, Row, RowImport, RowSource, RowStore, RowView } from "./row-store.ts";
export { rowParts, RowsReader, splitRows, type RowsStart, type SplitRows } from "./snapshot-rows.ts";
export { newSortedMap, type SortedMap } from "./sorted-map.ts";
export { requireRows, rowsStartBytes, withChangedRest } from "./snapshot-rows.ts";
