/** Names that only Synod's own packages use. They may change in any release. */
export { chainOf, keepChain, oneFullHandshake } from "./chain.ts";
export { slowFrameMs, type PathProgress } from "./connection.ts";
export { revocationListsIn } from "./crl.ts";
export { lookups } from "./lookups.ts";
export { secureContextOf } from "./sockets.ts";
export { certificatesIn, keyIdOf, leadsTo, Trust } from "./trust.ts";
export { trustAnchorsOf } from "./trust-anchors.ts";
export { RenewableKeys } from "./renewable-keys.ts";
export { hasOtherAuthority } from "./failures.ts";
