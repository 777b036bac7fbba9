/** Encrypts the files of a backup with AES-256-GCM. Each file has a key of its own, so no nonce is ever used twice. */
import { createCipheriv, createDecipheriv, hkdfSync, randomBytes, scryptSync } from "node:crypto";

const cipher = "aes-256-gcm";
const nonce = new Uint8Array(12);
const tagBytes = 16;

export class BackupKey {
  /** Tells a wrong secret from a damaged file. */
  readonly id: string;
  readonly #key: Uint8Array;

  constructor(secret: string) {
    this.#key = scryptSync(secret.normalize(), "synod backup 1", 32);
    this.id = Buffer.from(this.#derived("id"), 0, 8).toString("hex");
  }

  static newSalt(): string {
    return randomBytes(24).toString("base64url");
  }

  /** @param header is not encrypted, but cannot be changed unnoticed */
  encrypt(body: Uint8Array, salt: string, header: Uint8Array): readonly Uint8Array[] {
    const encrypting = createCipheriv(cipher, Buffer.from(this.#derived(`file ${salt}`)), nonce).setAAD(header);
    return [encrypting.update(body), encrypting.final(), encrypting.getAuthTag()];
  }

  /** @throws Error if the body or the header was changed */
  decrypt(body: Uint8Array, salt: string, header: Uint8Array): Uint8Array {
    const key = Buffer.from(this.#derived(`file ${salt}`));
    const decrypting = createDecipheriv(cipher, key, nonce, { authTagLength: tagBytes });
    const plain = decrypting.setAAD(header).setAuthTag(body.subarray(-tagBytes)).update(body.subarray(0, -tagBytes));
    decrypting.final();
    return plain;
  }

  #derived(purpose: string): ArrayBuffer {
    return hkdfSync("sha256", this.#key, "", purpose, 32);
  }
}
