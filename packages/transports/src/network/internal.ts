/** The public names, and those that only Synod's own packages use, which may change in any release. */
export * from "./index.ts";
export { EndpointTaken, nameSaid, printable, wireVersions } from "./hello.ts";
export * from "./identity.ts";
export * from "./network.ts";
export * from "./node-endpoint.ts";
export { listeningOptions, parsePlace, readPlace, showPlace } from "./sockets.ts";
export { chainOf, keepChain, oneFullHandshake } from "./chain.ts";
export { slowFrameMs, type PathProgress } from "./connection.ts";
export { revocationListsIn, type RevocationLists } from "./crl.ts";
export { lookups } from "./lookups.ts";
export { readObject } from "./read-object.ts";
export { secureContextOf } from "./sockets.ts";
export { certificatesIn, keyIdOf, leadsTo, Trust } from "./trust.ts";
export { trustAnchorsOf } from "./trust-anchors.ts";
export { RenewableKeys } from "./renewable-keys.ts";
export { certificateFaultOf } from "./failures.ts";
