/** Names that only Synod's own packages use. They may change in any release. */
export { SharedPartsReceiver, SharedPartsSender } from "./shared-parts.ts";
