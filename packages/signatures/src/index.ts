/** Ed25519 signatures of nodes, with Node's crypto module. */
export { sha256 } from "./digest.ts";
export { inlineSignatures } from "./inline.ts";
export { newKeyPair, makeKeyPair, keyPairOf, type KeyPair, type SigningKeys } from "./keys.ts";
export { SignaturePool, type PoolPath } from "./pool.ts";
export { pooledSignatures, type PooledOptions, type PooledSignatures } from "./pooled.ts";
