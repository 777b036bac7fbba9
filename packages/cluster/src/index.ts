/**
 * A whole cluster in one process.
 */
export { Cluster, ClusterService, keyValueLayer } from "./cluster.ts";
export type { StartError, ClusterStatus, RoleState, Recovered } from "./cluster.ts";
export { ConfigurationError, WrongService } from "@synod/calls/internal";
export type { MachineSource, ClusterOptions } from "./options.ts";
