/** What only Synod's own packages use. It may change in any release. */
export type { AnswerOf, InputOf, NamesOf, SchemaOf } from "./machines/types.ts";
export { LeaseQueue, type QueueEntry } from "./key-value/lease-queue.ts";
export { internalsOf, type StoreInternals } from "./key-value/internals.ts";
export { sharedStart, type StoreStatus } from "@synod/store/internal";
export type { RangePage } from "@synod/machines";
export { continued, pushed } from "./key-value/changes.ts";
export { keyRangeOf } from "./key-value/requests.ts";
export { pagesOf } from "./key-value/local-pages.ts";
export { forwarded, type PageTaker } from "./base/forwarded.ts";
export { connectWith } from "./remote/connect.ts";
export { nearest } from "./base/nearest.ts";
export { MachineClients } from "./machines/machine-clients.ts";
export { requireKnown, type Known } from "./base/known-options.ts";
export { JobClients } from "./jobs/job-clients.ts";
export { witnessesOf } from "./prompt/witness-nodes.ts";
export { standingOf } from "./prompt/standing.ts";
export { membersIn } from "./status.ts";
export { visible } from "./prompt/visible.ts";
