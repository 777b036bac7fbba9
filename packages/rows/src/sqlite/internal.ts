/** The names for rows in files that only Synod's own packages use. They need Node. */
export type { RowsFailure } from "./database.ts";
export { RowReader } from "./row-reader.ts";
export { RowWriter, type WriterTask } from "./row-writer.ts";
export { SqliteRows, type WriterLink } from "./sqlite-rows.ts";
export { copyRowFiles } from "./row-files.ts";
