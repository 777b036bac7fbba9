/** Signs and verifies a batch immediately. */
import { signatureBytes, type Statement } from "@synod/protocol/internal";
import { createPrivateKey, createPublicKey, sign, verify, type KeyObject } from "node:crypto";
import { requireBytes } from "./batch.ts";
import type { SigningKeys } from "./keys.ts";

/** Signs and verifies with the keys of one node. */
export class Ed25519 {
  readonly #privateKey: KeyObject;
  readonly #publicKeys: readonly KeyObject[];
  /** The beginning of every signed text: the name of the cluster, followed by a zero byte. */
  readonly #prefix: Uint8Array;

  /** @throws Error for an invalid key */
  constructor({ cluster, privateKey, publicKeys }: SigningKeys) {
    this.#privateKey = requireEd25519(createPrivateKey(privateKey));
    this.#publicKeys = publicKeys.map((key) => requireEd25519(createPublicKey(key)));
    this.#prefix = new TextEncoder().encode(`${cluster}\0`);
  }

  signAll(texts: readonly Uint8Array[]): readonly Uint8Array[] {
    return texts.map((text) => new Uint8Array(sign(null, this.#inCluster(text), this.#privateKey)));
  }

  verifyAll(statements: readonly Statement[]): readonly boolean[] {
    return statements.map((statement) => this.#isSigned(statement));
  }

  /** Whether the signature is valid. If the signer is not a node, it is not. */
  #isSigned({ signer, text, signature }: Statement): boolean {
    const key = this.#publicKeys[signer - 1];
    return (
      key !== undefined && signature.length === signatureBytes && verify(null, this.#inCluster(text), key, signature)
    );
  }

  #inCluster(text: Uint8Array): Uint8Array {
    requireBytes(text);
    const whole = new Uint8Array(this.#prefix.length + text.length);
    whole.set(this.#prefix);
    whole.set(text, this.#prefix.length);
    return whole;
  }
}

function requireEd25519(key: KeyObject): KeyObject {
  if (key.asymmetricKeyType === "ed25519") return key;
  throw new Error(
    `expected an Ed25519 key, got one of the type ${key.asymmetricKeyType}: make the keys with newKeyPair`,
  );
}
