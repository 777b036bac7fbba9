/** What both the data folder of a cluster and the greeting of a node need to know about a folder. */
import { randomUUID } from "node:crypto";

export const generationFile = "generation.json";

/** The prefix for the name of a disk, if the node has lost the previous one and declares that. */
const anew = "anew-";

/** A new unique name for a disk. */
export function newDisk(beginsAnew = false): string {
  return `${beginsAnew ? anew : ""}${randomUUID()}`;
}

export function isAnew(disk: string): boolean {
  return disk.startsWith(anew);
}
