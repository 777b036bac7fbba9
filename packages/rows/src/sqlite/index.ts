export { SqliteRows } from "./sqlite-rows.ts";
