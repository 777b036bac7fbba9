/** Runs one node of a cluster on its own machine. */
export { loadClientConfig, loadClientConfigPromise, type ClientConfig } from "./config/client-config.ts";
export { loadNodeConfig, loadNodeConfigPromise } from "./config/load-node-config.ts";
export type * from "./config/node-config.ts";
export type { Variable } from "./config/settings.ts";
export type { Sources } from "./config/sources.ts";
export { clientVariables, nodeVariables, type ClientFlag, type NodeFlag } from "./config/variables.ts";
export { readTextFile } from "./config/text-file.ts";
export { readKeys, watchKeys } from "./keys.ts";
export { keysFromSecret } from "./certificates/secret.ts";
export { joinCluster, type JoinOptions } from "./peers/join.ts";
export { etcdUrlOf, makeNodeFolder, Node, type NodeError, type NodeOptions, type NodeStatus } from "./node.ts";
export * from "./observe/log-line.ts";
export type { BackupStatus } from "./backup/continuous/writer.ts";
