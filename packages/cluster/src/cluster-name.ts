/**
 * A replica that starts from slot 1 must begin with the same store as the others: in a cluster of an earlier release, with
 * one without revisions. The name of the cluster tells which, because all its nodes have it, also those that join later.
 * It is a UUID of version 8 (RFC 9562 §5.8), and those of earlier releases are of version 4.
 */
import { keyValueModule, type MachineModule, type Plan } from "@synod/actors/internal";
import { randomUUID } from "node:crypto";

const versionAt = 14;

export function newClusterName(): string {
  const random = randomUUID();
  return `${random.slice(0, versionAt)}8${random.slice(versionAt + 1)}`;
}

export function beganWithRevisions(cluster: string): boolean {
  return /^[\da-f]{8}-[\da-f]{4}-8[\da-f]{3}-[\da-f]{4}-[\da-f]{12}$/.test(cluster);
}

/** The module of the store with which a cluster begins. @param cluster undefined for a cluster without a folder */
export function storeModuleOf({ access }: Plan, cluster: string | undefined): MachineModule {
  const hasRevisions = access.unordered !== true && (cluster === undefined || beganWithRevisions(cluster));
  return hasRevisions ? { ...keyValueModule, factory: "newStore" } : keyValueModule;
}
