/**
 * Gives the roles of nodes their signatures. These are computed in the thread of each role, or in one pool of threads.
 */
import type { Signatures } from "@synod/protocol";
import { inlineSignatures, pooledSignatures, SignaturePool, type PoolPath, type SigningKeys } from "@synod/signatures";
import type { NodeKeys } from "./node-keys.ts";

/** Where signatures are made and verified: in a pool of threads, or in the thread of the role. */
export type SigningPlace = "pool" | "inline";

export interface SigningSettings {
  /** The unique name of the cluster. */
  readonly cluster: string;
  readonly keys: NodeKeys;
  readonly place: SigningPlace;
}

/** What a worker thread needs to sign. */
export type Signing =
  | { readonly place: "inline"; readonly keys: SigningKeys }
  | { readonly place: "pool"; readonly path: PoolPath };

/** Gives each thread what it needs to sign. */
export class Signers {
  readonly #settings: SigningSettings;
  readonly #pool: SignaturePool | undefined;

  constructor(settings: SigningSettings) {
    this.#settings = settings;
    this.#pool = settings.place === "pool" ? new SignaturePool() : undefined;
  }

  /**
   * What a thread of this node needs to sign, for one run of the thread. @throws StorageError when the node's key is
   * lost
   */
  signingOf(node: number): Signing {
    const { cluster, keys } = this.#settings;
    const { privateKey } = keys.pairOf(node);
    const signingKeys: SigningKeys = { cluster, privateKey, publicKeys: Object.values(keys.known) };
    if (this.#pool === undefined) return { place: "inline", keys: signingKeys };
    return { place: "pool", path: this.#pool.connect(signingKeys) };
  }

  async close(): Promise<void> {
    await this.#pool?.close();
  }
}

export interface OpenSignatures extends Signatures {
  close(): void;
}

/** @param failed called when the pool has ended, which loses all pending batches */
export function openSignatures(signing: Signing, failed: (failure: Error) => void): OpenSignatures {
  if (signing.place === "pool") return pooledSignatures(signing.path, { failed });
  return { ...inlineSignatures(signing.keys), close: () => undefined };
}
