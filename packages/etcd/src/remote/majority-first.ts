import { addAbortListener } from "node:events";
import { GrpcError } from "../errors.ts";
import { EtcdConnection, EtcdUnreachable, type EtcdAddress } from "./connection.ts";
import { presentHeader } from "./present-header.ts";

const answerMs = 4000;

/** Moves the first endpoint with a majority to the front. A member that is cut off accepts connections, too. */
export async function withMajorityFirst(address: EtcdAddress, signal?: AbortSignal): Promise<EtcdAddress> {
  const { endpoints } = address;
  if (endpoints.length === 1) return address;
  for (const endpoint of endpoints) {
    try {
      using etcd = await EtcdConnection.open({ ...address, endpoints: [endpoint] }, signal);
      using _ = signal && addAbortListener(signal, () => etcd[Symbol.dispose]());
      await presentHeader(etcd, answerMs);
      return { ...address, endpoints: [endpoint, ...endpoints.filter((each) => each !== endpoint)] };
    } catch (failure) {
      // If all fail, the caller meets the same error, and reports it.
      if (!(failure instanceof GrpcError || failure instanceof EtcdUnreachable)) throw failure;
    }
  }
  return address;
}
