/** Prepares nodes before they run: creates the folders of a cluster, and its certificates. */
export { addClient, addNode } from "./certificates.ts";
export { initCluster, type NewCluster } from "./init-cluster.ts";
export type { InitOptions } from "./options.ts";
export { renewCertificates, type Renewed } from "./renewal.ts";
export { trustNewAuthority, signWithNewAuthority, removeOldAuthority } from "./rotation.ts";
