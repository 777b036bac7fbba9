/** The keys of nodes. A node's private key never leaves the node; its public key is known to all nodes. */
import { createPrivateKey, createPublicKey, generateKeyPairSync } from "node:crypto";
import { chmodSync, closeSync, fsyncSync, mkdirSync, openSync, readFileSync } from "node:fs";
import { statSync, writeFileSync } from "node:fs";
import { dirname } from "node:path";
import stubborn from "stubborn-fs";

/** A pair of keys as text, which can be written to a file or sent to a thread. */
export interface KeyPair {
  /** PKCS #8, in PEM. */
  readonly privateKey: string;
  /** SPKI, in PEM. */
  readonly publicKey: string;
}

/** The public keys of a cluster. The key of node i has the index i - 1. */
export type PublicKeys = readonly string[];

/** The keys with which a node signs and verifies. */
export interface SigningKeys {
  /**
   * The unique name of the cluster. A signature made in one cluster is not valid in another, even with the same keys.
   */
  readonly cluster: string;
  /** The private key of this node. */
  readonly privateKey: string;
  readonly publicKeys: PublicKeys;
}

export function newKeyPair(): KeyPair {
  const { privateKey, publicKey } = generateKeyPairSync("ed25519");
  return {
    privateKey: privateKey.export({ type: "pkcs8", format: "pem" }).toString(),
    publicKey: publicKey.export({ type: "spki", format: "pem" }).toString(),
  };
}

/** Creates a pair of keys and the file with its private key, durably. An existing file is not changed. */
export function makeKeyPair(file: string): void {
  if (statSync(file, { throwIfNoEntry: false }) !== undefined) return;
  createFolder(dirname(file));
  // The file is created completely or not at all. With half a key, the node could never start again.
  writeFileSync(`${file}.new`, newKeyPair().privateKey, { mode: 0o600, flush: true });
  chmodSync(`${file}.new`, 0o600);
  // On Windows, a rename fails while a virus scanner has the file open.
  stubborn.retry.renameSync({ timeout: process.platform === "win32" ? 5000 : 0 })(`${file}.new`, file);
  syncFolder(dirname(file));
}

/** A new folder is durable only after a sync of its parent. */
function createFolder(folder: string): void {
  const parent = dirname(folder);
  if (parent === folder || statSync(folder, { throwIfNoEntry: false }) !== undefined) return;
  createFolder(parent);
  mkdirSync(folder, { recursive: true });
  syncFolder(parent);
}

/** Errors of file systems that can sync files but not folders. None of them reports a failed write. */
const noFolderSync: ReadonlySet<unknown> = new Set(["EINVAL", "EISDIR", "ENOSYS", "ENOTSUP", "EPERM"]);

/** Makes a new file name durable, if folders can be synced. Windows cannot even open one. */
function syncFolder(folder: string): void {
  if (process.platform === "win32") return;
  try {
    const descriptor = openSync(folder, "r");
    try {
      fsyncSync(descriptor);
    } finally {
      closeSync(descriptor);
    }
  } catch (cause) {
    const code = typeof cause === "object" && cause !== null && "code" in cause ? cause.code : undefined;
    if (!noFolderSync.has(code)) throw cause;
  }
}

/**
 * Reads the private key in a file, and returns the pair.
 *
 * @throws Error when the file does not exist or contains no private key of Ed25519
 */
export function keyPairOf(file: string): KeyPair {
  const key = createPrivateKey(readFileSync(file));
  if (key.asymmetricKeyType !== "ed25519") throw new Error(`${file}: expected a private key of Ed25519`);
  return {
    privateKey: key.export({ type: "pkcs8", format: "pem" }).toString(),
    publicKey: createPublicKey(key).export({ type: "spki", format: "pem" }).toString(),
  };
}
