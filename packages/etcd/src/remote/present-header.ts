import { RangeRequest, RangeResponse } from "../messages/kv.ts";
import type { EtcdConnection } from "./connection.ts";

/** The header of a linearizable read. When it resolves, the connected member has all writes that were acknowledged before. */
export async function presentHeader(etcd: EtcdConnection, idleMs: number) {
  const request = { key: Uint8Array.of(0), count_only: true };
  return (await etcd.call("/etcdserverpb.KV/Range", RangeRequest, RangeResponse, request, idleMs)).header;
}
