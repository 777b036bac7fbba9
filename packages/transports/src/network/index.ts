/**
 * Frames between processes and hosts.
 */
export { freePorts } from "./free-ports.ts";
export { EndpointTaken, nameSaid, printable, Refused, wireVersions } from "./hello.ts";
export type { Hello, RefusalReason, Welcome } from "./hello.ts";
export * from "./identity.ts";
export type { Admission, Gate, Peer } from "./gate.ts";
export * from "./network.ts";
export * from "./node-endpoint.ts";
export { listeningOptions, parsePlace, readPlace, showPlace, type Place, type TlsKeys } from "./sockets.ts";
