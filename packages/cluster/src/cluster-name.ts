/**
 * A replica that starts from slot 1 must begin with the same store as the others. The name of the cluster tells which, because
 * all its nodes have it, also those that join later. It is a UUID of version 8 (RFC 9562 §5.8) with the reserved variant `e`.
 * In format 4 of the folder it has the usual variant, and in format 3 version 4.
 */
import { keyValueModule, type MachineModule, type Plan } from "@synod/actors/internal";
import { randomUUID } from "node:crypto";

export function newClusterName(): string {
  const random = randomUUID();
  return `${random.slice(0, 14)}8${random.slice(15, 19)}e${random.slice(20)}`;
}

/** The format of folders that introduced the store of the cluster's first slot. */
export function formatOf(cluster: string): 3 | 4 | 5 {
  const [, variant] = /^[\da-f]{8}-[\da-f]{4}-8[\da-f]{3}-([\da-f])[\da-f]{3}-[\da-f]{12}$/.exec(cluster) ?? [];
  return variant === undefined ? 3 : variant === "e" ? 5 : 4;
}

/** The module of the store with which a cluster begins. @param cluster undefined for a cluster without a folder */
export function storeModuleOf({ access }: Plan, cluster: string | undefined): MachineModule {
  const format = cluster === undefined ? 5 : formatOf(cluster);
  if (access.unordered === true || format === 3) return keyValueModule;
  return { ...keyValueModule, factory: format === 4 ? "newSecondStore" : "newStore" };
}
