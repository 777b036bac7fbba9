/** The size and the quota of a node's store, for the status of its learner. */
import type { StoreWithMachines } from "@synod/node-state/internal";
import type { RoleStatus } from "@synod/protocol";
import { encodeStatus, readStatus } from "@synod/store/internal";
import { ByteReader, ByteWriter } from "@synod/wire";

/** Empty for the store of an earlier release, which has no quota. */
export function usageOf(store: StoreWithMachines): RoleStatus {
  const query = new ByteWriter(8);
  const reply = new ByteWriter(64);
  encodeStatus(query);
  store.query(new ByteReader(query.view()), reply);
  const { sizeBytes, quotaBytes, isFull } = readStatus(new ByteReader(reply.view()));
  return quotaBytes === 0 ? {} : { storeBytes: sizeBytes, quotaBytes, isStoreFull: isFull };
}
