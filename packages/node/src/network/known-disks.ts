/**
 * Remembers the disk with which each node has connected. A node with a new disk has lost its promises, and must not
 * take part under its old number. The exception is a node that declares the loss, in a protocol that then treats it as
 * a new member.
 */
import { isAnew } from "@synod/actors/internal";
import { readIfThere, StorageError, writeWholeFile } from "@synod/storage/internal";
import { Refused } from "@synod/transports/network";
import { createHash } from "node:crypto";
import { join } from "node:path";
import { remedyFor, type RemedySettings } from "./remedy.ts";
import type { NodeNetwork } from "./settings.ts";

const keptDisks = 16;

export class KnownDisks {
  readonly #path: string;
  readonly #network: Pick<NodeNetwork, "folder"> & RemedySettings;
  /** For each node, the disks that it has had, the latest last. */
  readonly #disks: Map<number, readonly string[]>;

  constructor(network: Pick<NodeNetwork, "folder"> & RemedySettings) {
    this.#network = network;
    this.#path = join(network.folder, "disks.json");
    this.#disks = readDisks(this.#path);
  }

  /** Whether this node has never been connected to another one. */
  get isEmpty(): boolean {
    return this.#disks.size === 0;
  }

  /**
   * Checks the disk of another node. A new disk is remembered durably before this node exchanges messages with the
   * other one. @throws Refused when another disk is known
   */
  check(node: number, disk: unknown): string {
    const known = this.#disks.get(node) ?? [];
    if (typeof disk !== "string" || disk.length > 100) throw new Refused(`node ${node} does not report its disk`);
    // The node may return with an earlier disk: it was a member with that disk, and has forgotten nothing since.
    if (known.includes(disk)) return disk;
    if (known.length > 0 && !(this.#network.rejoins && isAnew(disk))) {
      const why = `node ${node} had another disk before, and has lost its promises with it`;
      throw new Refused(`${why}: ${remedyFor(node, this.#network)}`);
    }
    const disks = [...known, disk].slice(-keptDisks);
    this.#keep(new Map([...this.#disks, [node, disks]]));
    this.#disks.set(node, disks);
    return disk;
  }

  #keep(disks: ReadonlyMap<number, readonly string[]>): void {
    const noted = Array.from(disks, ([node, own]) => [node, own.length === 1 ? own[0] : own]);
    const byNode = Object.fromEntries(noted);
    try {
      writeWholeFile(this.#path, `${JSON.stringify({ ...byNode, checksum: checksumOf(byNode) })}\n`);
    } catch (cause) {
      // The node will call again, and by then the disk may have room.
      throw new Refused(`its disk cannot be recorded here: ${String(cause)}`, { cause });
    }
  }
}

/** @throws StorageError */
function readDisks(path: string): Map<number, readonly string[]> {
  const text = readIfThere(path);
  if (text === undefined) return new Map();
  try {
    const { checksum, ...byNode } = Object(JSON.parse(text));
    // With a damaged name, this node would refuse a healthy one. Earlier releases write no checksum.
    if (checksum !== undefined && checksum !== checksumOf(byNode)) throw new Error("the checksum is wrong");
    const disks = Object.entries<unknown>(byNode);
    return new Map(disks.map(([node, disk]) => [Number(node), [disk].flat().map(String)]));
  } catch (cause) {
    throw new StorageError("corrupt", path, "expected the disks of the nodes, as JSON", { cause });
  }
}

function checksumOf(byNode: object): string {
  return createHash("sha256").update(JSON.stringify(byNode)).digest("hex").slice(0, 16);
}
