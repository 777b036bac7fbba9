/**
 * The revoked keys that a node refuses. The list only grows, so nodes need not agree on an order: each keeps all keys that it hears
 * of in its data folder, and tells the others. That works without a majority, on a witness, and with every protocol.
 */
import { mayPass } from "@synod/actors/internal";
import { maxRevokedKeys, readRevokedKeys, type RevokedKey } from "@synod/node-state/internal";
import { roleOf } from "@synod/protocol";
import { errorMessage } from "@synod/storage/internal";
import type { Endpoint } from "@synod/transports";
import type { NetworkTransport } from "@synod/transports/network";
import { readRevokedFile, revokedFile, writeRevokedFile } from "./revoked-file.ts";

export interface RevocationsOptions {
  /** The data folder of the node. */
  readonly folder: string;
  readonly transport: NetworkTransport;
  readonly notice: (message: string, event: "certificate") => void;
  /** Receives all revoked keys, whenever there are more. */
  readonly revoked: (keys: readonly string[]) => void;
}

/** A node that catches up logs only this many of the keys that it has missed. */
const loggedKeys = 10;

export class Revocations {
  readonly #options: RevocationsOptions;
  readonly #byKey = new Map<string, RevokedKey>();
  /** Why the file lacks some of the keys. */
  #unsaved: string | undefined;

  constructor(options: RevocationsOptions) {
    this.#options = options;
  }

  get all(): readonly RevokedKey[] {
    return [...this.#byKey.values()];
  }

  /** Must be called before the node accepts connections. @throws Error if a later start may read the keys */
  load(): void {
    try {
      for (const each of readRevokedFile(this.#options.folder)) this.#byKey.set(each.key, each);
    } catch (failure) {
      const why = `${revokedFile} cannot be read: ${errorMessage(failure)}`;
      const source = "the revoked keys come from the other nodes";
      if (mayPass(failure))
        throw new Error(`${why}; if that happens at each start, remove the file, and ${source}`, { cause: failure });
      this.#tell(`${why}; ${source}`);
    }
    if (this.#byKey.size > 0) this.#enforce();
  }

  /** Adds the keys of another node, of the replica, or of an administrator. */
  add(said: unknown): void {
    const fresh = this.#freshIn(said).slice(0, maxRevokedKeys - this.#byKey.size);
    if (fresh.length === 0) return;
    for (const each of fresh) this.#byKey.set(each.key, each);
    for (const { name, key } of fresh.slice(0, loggedKeys))
      this.#tell(`the key ${key.slice(0, 16)} of ${name} is revoked`);
    this.#save();
    // A revoked node is told before its connection closes, so that it stops serving clients.
    for (const endpoint of this.#options.transport.connected.keys()) this.send(endpoint, fresh);
    this.#enforce();
  }

  /** Adds the keys that an administrator has sent. Returns why they are not all revoked for good. */
  revoke(said: unknown): string | undefined {
    const fresh = this.#freshIn(said);
    if (this.#byKey.size + fresh.length > maxRevokedKeys)
      return `keeps at most ${maxRevokedKeys} revoked keys; change the authority with synod certificate rotate instead`;
    this.add(fresh);
    return this.#unsaved;
  }

  /** Tells a node all keys, and a client those that a server could have. */
  send(endpoint: Endpoint, keys = this.all): void {
    const revoked = roleOf(endpoint) === "client" ? keys.filter(({ name }) => !name.startsWith("client ")) : keys;
    if (revoked.length > 0) this.#options.transport.say(endpoint, JSON.stringify({ revoked }));
  }

  /** Tries again to write the file, if that has failed. */
  retry(): void {
    if (this.#unsaved !== undefined) this.#save();
  }

  #freshIn(said: unknown): readonly RevokedKey[] {
    return readRevokedKeys(said).filter(({ key }) => !this.#byKey.has(key));
  }

  #enforce(): void {
    const keys = [...this.#byKey.keys()];
    this.#options.transport.revoke(keys);
    this.#options.revoked(keys);
  }

  #save(): void {
    try {
      writeRevokedFile(this.#options.folder, this.all);
      this.#unsaved = undefined;
    } catch (failure) {
      const why = `refuses the revoked keys, but cannot store them yet: ${errorMessage(failure)}`;
      if (this.#unsaved === undefined) this.#tell(`this node ${why}`);
      this.#unsaved = why;
    }
  }

  #tell(message: string): void {
    this.#options.notice(message, "certificate");
  }
}
