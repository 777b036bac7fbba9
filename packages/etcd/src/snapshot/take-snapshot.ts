/**
 * Writes a store as a snapshot with which an etcd can start. It contains the keys at one revision, with leases and
 * accounts. Earlier revisions are missing, as if they were compacted.
 */
import type { CallOptions } from "@synod/calls/internal";
import type { Accounts } from "../auth/accounts.ts";
import { KnownAccounts } from "../auth/known-accounts.ts";
import { KeyValue } from "../messages/kv.ts";
import { free } from "../protobuf/answer-parts.ts";
import { encode } from "../protobuf/encode.ts";
import { isRefusal, storeOf, type EtcdStore, type ReadOptions, type Store } from "../store.ts";
import { boltFile, entriesOf, joined, type Entries } from "./bolt-writer.ts";
import { withChecksum } from "./checksum.ts";
import { encodedPagesOf } from "./encoded-keys.ts";
import { KeyEntries } from "./key-entries.ts";
import { readLeaseEntries } from "./lease-entries.ts";
import {
  authKey,
  buckets,
  deletionIn,
  metaKey,
  numberBytes,
  otherBuckets,
  revisionBytes,
  StoredRole,
  StoredUser,
  writeRevision,
} from "./schema.ts";

/** The version of etcd that appears to have written the file. */
const storageVersion = "3.6.0";

/** How often the keys are read if their revision is lost meanwhile, for example with the replica that held it. */
const maxReadings = 5;

export interface Snapshot {
  readonly revision: number;
  readonly keys: number;
  readonly sizeBytes: number;
  /** The bytes of the file. */
  readonly parts: Iterable<Buffer>;
}

/** Gives the accounts, and the revision of the keys that belong to them; without one, the present keys do. */
type AccountSource = () => Promise<{ readonly accounts: Accounts; readonly revision?: number }>;

export async function takeSnapshot(store: EtcdStore, accounts: Accounts, options?: CallOptions): Promise<Snapshot> {
  return snapshotOf(storeOf(store), async () => ({ accounts }), options);
}

/** A snapshot with the store's own accounts. */
export function exportSnapshot(client: EtcdStore): Promise<Snapshot> {
  const store = storeOf(client);
  return snapshotOf(store, () => new KnownAccounts(store).withRevision());
}

export async function snapshotOf(store: Store, readAccounts: AccountSource, options?: ReadOptions): Promise<Snapshot> {
  for (let readings = 1; ; readings++) {
    const { accounts, revision: wanted } = await readAccounts();
    const keys = new KeyEntries();
    try {
      // A busy store without history loses each revision before it is read. Its snapshot gets slightly later keys.
      const at = readings < maxReadings ? wanted : undefined;
      const { entries, count, leases, revision } = await readKeys(store, keys, options, at);
      const file = await boltFile(
        new Map<string, Entries>([
          [buckets.keys, entries],
          [buckets.leases, await readLeaseEntries(store, leases, options)],
          [buckets.meta, metaOf(revision)],
          ...accountBuckets(accounts),
          ...otherBuckets.map((name) => [name, entriesOf([])] as const),
        ]),
      );
      return { revision, keys: count, ...withChecksum({ ...file, pages: closing(keys, file.pages) }) };
    } catch (failure) {
      keys.close();
      if (!isRefusal(failure, "compacted") || readings === maxReadings) throw failure;
    }
  }
}

/** Frees the keys after the last page, or when the caller stops. */
function* closing(keys: KeyEntries, pages: Iterable<Buffer>): Generator<Buffer, void> {
  try {
    yield* pages;
  } finally {
    keys.close();
  }
}

async function readKeys(store: Store, keys: KeyEntries, options?: ReadOptions, at?: number) {
  const leases = new Set<bigint>();
  // A new store has revision 1 without any change.
  let revision = 1;
  let lastChange = 1;
  let lastKey: Uint8Array = new Uint8Array(0);
  for await (const page of encodedPagesOf(store, options, at)) {
    revision = page.revision;
    keys.add(page.keys);
    free([page.keys.bytes]);
    for (const lease of page.keys.leases) leases.add(lease);
    for (const changed of page.keys.revisions) lastChange = Math.max(lastChange, changed);
    lastKey = page.keys.lastKey ?? lastKey;
  }
  const entries = await keys.sorted();
  const count = entries.count;
  if (lastChange === revision) return { entries, count, leases, revision };
  // The last changes were deletions. For etcd's tools, the last change in the file has the revision of the store, so the
  // file ends with the deletion of a key that does not exist.
  const absent = Buffer.concat([lastKey, Uint8Array.of(0)]);
  const end = entriesOf([[deletionIn(revision), encode(KeyValue, { key: absent })]]);
  return { entries: joined(entries, end), count, leases, revision };
}

function metaOf(revision: number): Entries {
  const compacted = Buffer.alloc(revisionBytes);
  writeRevision(compacted, 0, revision);
  return entriesOf([
    [Buffer.from(metaKey.consistentIndex), numberBytes(1)],
    [Buffer.from(metaKey.term), numberBytes(1)],
    [Buffer.from(metaKey.compacted), compacted],
    [Buffer.from(metaKey.compacting), compacted],
    [Buffer.from(metaKey.storageVersion), Buffer.from(storageVersion)],
  ]);
}

function accountBuckets({ isEnabled, revision, users, roles }: Accounts): readonly (readonly [string, Entries])[] {
  const auth = entriesOf([
    [Buffer.from(authKey.isEnabled), Uint8Array.of(isEnabled ? 1 : 0)],
    [Buffer.from(authKey.revision), numberBytes(revision)],
  ]);
  const storedUsers = Object.entries(users).map(([name, { password, roles: held }]) => {
    const options = { no_password: password === undefined };
    return [
      Buffer.from(name),
      encode(StoredUser, { name: Buffer.from(name), password: Buffer.from(password ?? ""), roles: held, options }),
    ] as const;
  });
  const storedRoles = Object.entries(roles).map(([name, grants]) => {
    const keyPermission = grants.map(({ type, key, end }) => ({
      permType: type,
      key: Buffer.from(key, "base64"),
      range_end: Buffer.from(end, "base64"),
    }));
    return [Buffer.from(name), encode(StoredRole, { name: Buffer.from(name), keyPermission })] as const;
  });
  return [
    [buckets.auth, auth],
    [buckets.users, entriesOf(storedUsers)],
    [buckets.roles, entriesOf(storedRoles)],
  ];
}
