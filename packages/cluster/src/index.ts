/**
 * A whole cluster in one process.
 */
export { Cluster, ClusterService, keyValueLayer } from "./cluster.ts";
export type { StartError, ClusterStatus, RoleState, Recovered } from "./cluster.ts";
export { WrongService } from "@synod/calls/internal";
export { ConfigurationError } from "./errors.ts";
export type { MachineSource, ClusterOptions } from "./options.ts";
