/**
 * A condition in front of a command or query: it runs only if the accounts have a given version. So permissions that a server
 * has checked against its copy of the accounts still hold in the slot in which the call runs.
 *
 *     if accounts    kind u8 | version integer | the call
 */
import { DecodeError, type ByteReader, type ByteWriter } from "@synod/wire";
import { commandKind, queryKind } from "./key-value.ts";
import { whole } from "./whole.ts";

/** A node sees only the first kind of a call, so none that needs the permission `administer` may follow. */
const guardedKinds: ReadonlySet<number> = new Set([
  ...[commandKind.pagedTransaction, commandKind.compact, commandKind.grant, commandKind.renew, commandKind.revoke],
  ...[queryKind.range, queryKind.status, queryKind.lease, queryKind.leaseKeys, queryKind.leases, queryKind.laterLeases],
  ...[commandKind.revokeWithin, queryKind.leaseWithin],
]);

/** With another version, the reply is the StoreError `accountsChanged`. @throws the errors of `encode` */
export function encodeIfAccounts(call: ByteWriter, version: number, encode: (call: ByteWriter) => void): void {
  whole(call, () => {
    call.u8(commandKind.ifAccounts);
    call.integer(version);
    encode(call);
  });
}

/** Reads the condition after its kind, and the kind of the call behind it. @throws DecodeError */
export function readIfAccounts(call: ByteReader): { readonly version: number; readonly kind: number } {
  const version = call.integer("version of the accounts");
  const kind = call.u8("kind");
  if (!guardedKinds.has(kind)) throw new DecodeError("kind", call.offset - 1, `a call for keys or leases, got ${kind}`);
  return { version, kind };
}
