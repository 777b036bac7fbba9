/** The public names, and those that only Synod's own packages use, which may change in any release. */
export * from "./index.ts";
export { cheapChange, cheapQuorums, requireMainsChoose, withMain, withoutMain } from "./membership.ts";
export { Reserve } from "./reserve.ts";
