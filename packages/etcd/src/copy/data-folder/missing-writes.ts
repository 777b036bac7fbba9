/**
 * Decides whether the entries after the consistent index of a database would change it. Their number does not tell: etcd 3.4 advances that
 * index only when keys or accounts change, so even after a stop in good order, leases and failed comparisons may follow it.
 */
import type { KeyChange } from "@synod/store/internal";
import { nameOf } from "../import-plan.ts";
import { DeleteRangeRequest, PutRequest, TxnRequest, type Compare, type RequestOp } from "../../messages/kv.ts";
import { LeaseGrantRequest, LeaseRevokeRequest } from "../../messages/lease.ts";
import { decode } from "../../protobuf/decode.ts";
import { message, nested, type Message } from "../../protobuf/message.ts";
import { isWithin } from "../../ranges.ts";
import type { EtcdSnapshot } from "../../snapshot/read-snapshot.ts";

/** Requests without a header are those of etcd's version 2, with other fields. Members publish their URLs with them. */
const Header = message({ header: nested(100, message({})) });
/** The fields of `InternalRaftRequest` that turn logins on or off, or change a user or a role. */
const accountFields = [1000, 1011, 1100, 1101, 1103, 1104, 1105, 1200, 1201, 1203, 1204];
const AccountRequest = message(Object.fromEntries(accountFields.map((field) => [field, nested(field, message({}))])));
const Request = message({
  put: nested(4, PutRequest),
  delete_range: nested(5, DeleteRangeRequest),
  txn: nested(6, TxnRequest),
  lease_grant: nested(8, LeaseGrantRequest),
  lease_revoke: nested(9, LeaseRevokeRequest),
});

/** A write that etcd has refused counts, too, unless the keys and leases show why. @throws MalformedMessage */
export function lacksWrites(database: EtcdSnapshot, entries: readonly Buffer[]): boolean {
  const stored = new Set(Array.from(database.leases(), ({ id }) => id));
  const state = new State(database, new Set(stored));
  for (const entry of entries) {
    if (decode(Header, entry).header === undefined) continue;
    if (Object.values(decode(AccountRequest, entry)).some((change) => change !== undefined)) return true;
    const { put, delete_range, txn, lease_grant, lease_revoke } = decode(Request, entry);
    if (state.isChangedBy({ request_put: put, request_delete_range: delete_range, request_txn: txn })) return true;
    if (lease_grant !== undefined) state.leases.add(lease_grant.ID);
    if (lease_revoke === undefined) continue;
    if (state.leases.delete(lease_revoke.ID) && state.hasKeysOf(lease_revoke.ID)) return true;
  }
  return state.leases.size !== stored.size || [...stored].some((id) => !state.leases.has(id));
}

type KeyRecord = KeyChange["record"];
type Ranged = { readonly key: Uint8Array; readonly range_end?: Uint8Array };

const absent = { version: 0, createRevision: 0, modRevision: 0, lease: 0n, value: undefined };

/** The keys stay those of the database, because the first request that changes one decides. */
class State {
  readonly leases: Set<bigint>;
  readonly #database: EtcdSnapshot;
  #records: ReadonlyMap<string, KeyRecord> | undefined;
  #usedLeases: ReadonlySet<bigint> | undefined;

  constructor(database: EtcdSnapshot, leases: Set<bigint>) {
    this.#database = database;
    this.leases = leases;
  }

  isChangedBy({
    request_put: put,
    request_delete_range: deletion,
    request_txn: txn,
  }: Omit<RequestOp, "request_range">): boolean {
    if (put !== undefined) {
      const lacksKey = (put.ignore_value || put.ignore_lease) && this.#recordsIn(put).length === 0;
      return !lacksKey && (put.lease === 0n || this.leases.has(put.lease));
    }
    if (deletion !== undefined) return this.#recordsIn(deletion).length > 0;
    if (txn === undefined) return false;
    const branch = txn.compare.every((compare) => this.#holds(compare)) ? txn.success : txn.failure;
    return branch.some((operation) => this.isChangedBy(operation));
  }

  hasKeysOf(lease: bigint): boolean {
    this.#usedLeases ??= new Set(Array.from(this.#all.values(), (record) => record.lease));
    return this.#usedLeases.has(lease);
  }

  get #all(): ReadonlyMap<string, KeyRecord> {
    return (this.#records ??= newestRecords(this.#database));
  }

  #holds(compare: Message<typeof Compare>): boolean {
    const records = this.#recordsIn(compare);
    return (records.length === 0 ? [absent] : records).every(
      ({ version, createRevision, modRevision, lease, value }) => {
        const order = {
          VERSION: version - compare.version,
          CREATE: createRevision - compare.create_revision,
          MOD: modRevision - compare.mod_revision,
          LEASE: Number(BigInt.asIntN(64, lease) - BigInt.asIntN(64, compare.lease)),
          VALUE: value && Buffer.compare(value, compare.value),
          unrecognized: 0,
        }[compare.target];
        // No comparison holds for the value of a missing key.
        if (order === undefined) return false;
        return { EQUAL: order === 0, NOT_EQUAL: order !== 0, GREATER: order > 0, LESS: order < 0, unrecognized: true }[
          compare.result
        ];
      },
    );
  }

  #recordsIn({ key, range_end: end }: Ranged): readonly KeyRecord[] {
    if (end === undefined || end.length === 0) return [this.#all.get(nameOf(key)) ?? []].flat();
    return [...this.#all.values()].filter((record) => isWithin({ key, end }, record.key));
  }
}

function newestRecords(database: EtcdSnapshot): ReadonlyMap<string, KeyRecord> {
  const records = new Map<string, KeyRecord>();
  for (const { kind, record } of database.changes()) {
    if (kind === "put") records.set(nameOf(record.key), record);
    else records.delete(nameOf(record.key));
  }
  return records;
}
