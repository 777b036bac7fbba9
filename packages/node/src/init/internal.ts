/** The public names, and those that only Synod's own packages use, which may change in any release. */
export * from "./index.ts";
export * from "./certificates.ts";
export * from "./init-cluster.ts";
export * from "./rotation.ts";
export { keepRevoked, readRevoked } from "./revoked-file.ts";
export type { Hosts } from "./places.ts";
