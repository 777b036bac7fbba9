/** The names that only Synod's own packages use. They may change in any release. */
export { copyOfBytes, isBuffer } from "./buffers.ts";
export { Change, ReplayedChange } from "./change.ts";
export { exactKindOf } from "./exact-data.ts";
export { newTarget } from "./drafts/shown.ts";
export { flatCopyOf, freeze, textOfValue, valueOfText } from "./frozen-values.ts";
export { Holders } from "./holders.ts";
export { Observations } from "./observations.ts";
export {
  fill,
  isObject,
  itemsOf,
  kindOf,
  newContainer,
  requirePlain,
  setProperty,
  type ContainerKind,
  type Kind,
} from "./plain-data.ts";
export {
  copyOf,
  noLimit,
  readValue,
  throughBytes,
  ValueWriter,
  writeExact,
  writeValue,
  type SizeLimit,
} from "./value-bytes.ts";
export { applyWrites } from "./writes.ts";
