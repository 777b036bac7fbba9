/** Runs one node of a cluster on its own machine. */
export { loadClientConfig, loadClientConfigPromise, type ClientConfig } from "./load-config/client-config.ts";
export { loadNodeConfig, loadNodeConfigPromise } from "./load-config/load-config.ts";
export type { NodeConfig, CertificateFiles, EtcdFiles, BackupConfig, ClientToken } from "./config/node-config.ts";
export type { Sources } from "./config/sources.ts";
export type { ClientFlag, NodeFlag } from "./config/variables.ts";
export { readKeys } from "./keys.ts";
export { keysFromSecret } from "./certificates/secret.ts";
export { joinCluster, type JoinOptions } from "./join.ts";
export { Node, type NodeError, type NodeOptions } from "./node.ts";
export type { NodeStatus } from "./node-status.ts";
export type { BackupStatus } from "./backup/continuous/writer.ts";
