/** What only Synod's own packages use. It may change in any release. */
export { LeaseQueue, type QueueEntry } from "./key-value/lease-queue.ts";
