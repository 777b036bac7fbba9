/**
 * Reads a snapshot of etcd, as written by `etcdctl snapshot save`, or the database in the data folder of a stopped
 * etcd.
 */
import type { KeyChange } from "@synod/store/internal";
import { noAccounts, type Accounts, type Grant, type User } from "../auth/accounts.ts";
import { KeyValue } from "../messages/kv.ts";
import { decode, MalformedMessage } from "../protobuf/decode.ts";
import type { Message, MessageType } from "../protobuf/message.ts";
import { BoltFile, damaged, NoBoltFile } from "./bolt-reader.ts";
import type { Lease } from "./read-store.ts";
import { authKey, buckets, isDeletion, metaKey, revisionOf, StoredLease, StoredRole, StoredUser } from "./schema.ts";

/** Each method throws NoBoltFile if the part that it reads is damaged. */
export class EtcdSnapshot {
  readonly #file: BoltFile;

  /** @param file the descriptor of a file that stays open @throws NoBoltFile, or the system's error */
  constructor(file: number) {
    this.#file = new BoltFile(file);
    if (!this.#file.has(buckets.keys)) throw new NoBoltFile("it does not contain the keys of an etcd");
  }

  /** All versions and deletions that etcd has not compacted, in the order of writing. */
  *changes(): Generator<KeyChange, void> {
    let last = 1;
    for (const { key, value } of this.#file.entries(buckets.keys)) {
      const revision = revisionOf(key);
      // `etcdutl snapshot restore --bump-revision` adds an empty entry, and marks its revision as compacted.
      if (value.length === 0 && revision <= this.compacted()) continue;
      const stored = read(KeyValue, value);
      const isPut = !isDeletion(key);
      if (revision < last || !Number.isSafeInteger(revision) || stored.key.length === 0) throw damaged();
      if (isPut && (stored.mod_revision !== revision || stored.create_revision > revision)) throw damaged();
      if (isPut && (stored.create_revision < 1 || stored.version < 1)) throw damaged();
      last = revision;
      yield changeOf(isPut ? "put" : "delete", { ...stored, mod_revision: revision });
    }
  }

  *leases(): Generator<Lease, void> {
    for (const { value } of this.#file.entries(buckets.leases)) {
      const { ID: id, TTL: ttlSeconds } = read(StoredLease, value);
      if (id === 0n || ttlSeconds < 1) throw damaged();
      yield { id: BigInt.asUintN(64, id), ttlSeconds };
    }
  }

  accounts(): Accounts {
    const auth = this.#valuesOf(buckets.auth);
    const revision = auth.get(authKey.revision);
    if (revision !== undefined && revision.length !== 8) throw damaged();
    return {
      ...noAccounts,
      isEnabled: auth.get(authKey.isEnabled)?.[0] === 1,
      revision: revision === undefined ? noAccounts.revision : Number(revision.readBigUInt64BE()),
      users: Object.fromEntries(Array.from(this.#file.entries(buckets.users), ({ value }) => userOf(value))),
      roles: Object.fromEntries(Array.from(this.#file.entries(buckets.roles), ({ value }) => roleOf(value))),
    };
  }

  /** The oldest revision that can be read. A compaction counts from its start, because it deletes as it goes. */
  compacted(): number {
    const meta = this.#valuesOf(buckets.meta);
    const revisions = [metaKey.compacted, metaKey.compacting].flatMap((name) => meta.get(name) ?? []).map(revisionOf);
    if (!revisions.every(Number.isSafeInteger)) throw damaged();
    return Math.max(1, ...revisions);
  }

  /** The database has applied the entries of etcd's log at least up to this index. */
  consistentIndex(): number {
    const index = this.#valuesOf(buckets.meta).get(metaKey.consistentIndex);
    if (index !== undefined && index.length !== 8) throw damaged();
    return Number(index?.readBigUInt64BE() ?? 0);
  }

  #valuesOf(bucket: string): ReadonlyMap<string, Buffer> {
    return new Map(Array.from(this.#file.entries(bucket), ({ key, value }) => [key.toString(), value]));
  }
}

export function changeOf(kind: KeyChange["kind"], stored: Message<typeof KeyValue>): KeyChange {
  const record = {
    key: new Uint8Array(stored.key),
    value: new Uint8Array(stored.value),
    createRevision: stored.create_revision,
    modRevision: stored.mod_revision,
    version: stored.version,
    lease: BigInt.asUintN(64, stored.lease),
  };
  return { kind, record, previous: undefined };
}

function read<Read>(type: MessageType<Read, unknown>, bytes: Buffer): Read {
  try {
    return decode(type, bytes);
  } catch (failure) {
    throw failure instanceof MalformedMessage ? damaged() : failure;
  }
}

function userOf(stored: Buffer): readonly [name: string, user: User] {
  const { name, password, roles, options } = read(StoredUser, stored);
  const hash = options?.no_password === true ? undefined : Buffer.from(password).toString();
  return [Buffer.from(name).toString(), { password: hash, roles }];
}

function roleOf(stored: Buffer): readonly [name: string, grants: readonly Grant[]] {
  const { name, keyPermission } = read(StoredRole, stored);
  const grants = keyPermission.flatMap(({ permType: type, key, range_end: end }) =>
    type === "unrecognized"
      ? []
      : [{ type, key: Buffer.from(key).toString("base64"), end: Buffer.from(end).toString("base64") }],
  );
  return [Buffer.from(name).toString(), grants];
}
