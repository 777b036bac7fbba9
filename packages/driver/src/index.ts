/** The loop that runs each role, in every environment. */
export { Driver, type DriverOptions, type DriverCounters } from "./driver.ts";
export { Host, type HostedActor, type HostOptions, type HostCounters } from "./host.ts";
export { Replication, type ReplicationOptions } from "./replication.ts";
export type { Consumer } from "./role-actor.ts";
export { Sealing, type SealingOptions, type SealingCounters } from "./sealing.ts";
export { Sleep, type SleepingRoles, type Patience } from "./sleep.ts";
