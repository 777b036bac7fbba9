/** Plain data as bytes, and the changes to it. */
export { Change } from "./change.ts";
export { readValue, writeExact } from "./value-bytes.ts";
export { applyWrites } from "./writes.ts";
