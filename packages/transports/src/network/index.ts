/**
 * Frames between processes and hosts.
 */
export { freePorts } from "./free-ports.ts";
export { Refused } from "./hello.ts";
export type { Hello, RefusalReason, Welcome } from "./hello.ts";
export type { Permission } from "./identity.ts";
export type { Admission, Gate, Peer } from "./gate.ts";
export { NetworkTransport, type NetworkOptions } from "./network.ts";
export type { Place, TlsKeys } from "./sockets.ts";
