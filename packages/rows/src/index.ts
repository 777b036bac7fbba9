export { BlockWriter, RowSum, sizeOfRow } from "./block.ts";
export { MemoryRows } from "./memory-rows.ts";
export { RowsDamaged, type Position, type Row, type RowImport, type RowStore, type RowView } from "./row-store.ts";
