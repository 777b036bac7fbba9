/** Prepares nodes before they run: creates the folders of a cluster, and its certificates. */
export * from "./certificates.ts";
export * from "./init-cluster.ts";
export type { InitOptions } from "./options.ts";
export * from "./renewal.ts";
export * from "./rotation.ts";
export { keepRevoked, readRevoked } from "./revoked-file.ts";
export type { Hosts } from "./places.ts";
