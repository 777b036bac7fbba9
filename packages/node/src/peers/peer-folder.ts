/**
 * The data folder of a peer:
 *
 *     peer.json      its record
 *     node-N/        the data folder of its present node
 *     former/        that of the node before, until the present one is a member
 *     tls/           the certificates that it has made from the secret
 */
import { ConfigurationError } from "@synod/calls/internal";
import { unfinishedRecovery } from "@synod/cluster/internal";
import type { Founder, KeptNode, PeerRecord } from "@synod/protocol/internal";
import {
  causesOf,
  errorMessage,
  isThere,
  nodeFiles,
  readIfThere,
  renameSync,
  StorageError,
  writeWholeFile,
} from "@synod/storage/internal";
import { randomInt, randomUUID } from "node:crypto";
import { readdirSync, rmSync, statSync } from "node:fs";
import { join } from "node:path";
import { isDeepStrictEqual } from "node:util";
import { beginSwap, commitSwap, finishSwap } from "../data-folder/folder-swap.ts";
import { formerAddresses } from "../data-folder/former-nodes.ts";
import { hasStarted } from "../data-folder/node-folders.ts";
import { readGeneration, writeGeneration } from "../network/generation.ts";
import { isCount, isListOf, isText, lineageOf, readJson, recordOf } from "../data-folder/peer-state.ts";

/**
 * A recovered peer draws one of this many generations, so that copies of its folder become different clusters. All are below the
 * generation of the next recovery, which grows with the time.
 */
const generationsOfCopies = 100_000;

/** The peer's name and address at its last start, for a start at which it does not find itself. */
export interface KeptRecord extends PeerRecord {
  readonly name?: string | undefined;
  readonly address?: string | undefined;
  /** The id of the announced member that it is, unless it still runs one of the first nodes. */
  readonly member?: number | undefined;
  /** The addresses of the announced members, when it last read them from the log. */
  readonly memberAddresses?: readonly string[] | undefined;
  /** Whether its node was the only member when it last knew a leader. */
  readonly isAlone?: boolean | undefined;
  /** The address of the cluster that misses it as a member, while it has formed another one. Its node must not run. */
  readonly missedAt?: string | undefined;
  /** The latest generation that the command of a recovery knew. Set until the first start. */
  readonly replaceable?: { readonly generation: number } | undefined;
}

export class PeerFolder {
  readonly #path: string;
  record: KeptRecord;

  /** @throws StorageError; ConfigurationError if the folder has other data, or if a restore into it has not finished */
  constructor(path: string) {
    this.#path = path;
    finishSwap(path);
    if (isThere(join(path, "cluster.json"))) {
      throw new ConfigurationError({
        message: `${path} belongs to a cluster from synod init or synod up; start it without peers, or use another folder`,
      });
    }
    const found = Object(readJson(readIfThere(join(path, "peer.json"))));
    const text = (value: unknown): string | undefined => (typeof value === "string" ? value : undefined);
    const record = recordOf(found);
    const member = Number.isSafeInteger(found.member) ? Number(found.member) : undefined;
    const memberAddresses = isListOf(found.memberAddresses, isText) ? found.memberAddresses : undefined;
    const replaceable = isCount(found.replaceable?.generation) ? found.replaceable : undefined;
    const isAlone = typeof found.isAlone === "boolean" ? found.isAlone : undefined;
    this.record = record
      ? {
          ...record,
          name: text(found.name),
          address: text(found.address),
          member,
          memberAddresses,
          isAlone,
          missedAt: text(found.missedAt),
          replaceable,
        }
      : { token: randomUUID() };
    const old = [...this.#nodeFolders, "former"].map((name) => join(path, name)).filter((each) => isThere(each));
    // Only a peer that has never belonged to a cluster forms one.
    const hasBelonged = record?.founders !== undefined || record?.hasOldData === true || old.length > 0;
    const unfinished = hasBelonged ? undefined : unfinishedRecovery(path);
    if (unfinished !== undefined) throw unfinished;
    if (record !== undefined) return;
    old.forEach(requireOfNode);
    // Without its record, a peer must not take its data for none.
    this.keep({ hasOldData: old.length > 0 });
  }

  /** @throws StorageError */
  keep(change: Partial<KeptRecord>): void {
    const record = { ...this.record, ...change };
    writeRecord(this.#path, record);
    this.record = record;
  }

  /** What its node has found out about other generations. */
  get generation(): ReturnType<typeof readGeneration> {
    try {
      return readGeneration(this.folderOf(this.record.node ?? 0));
    } catch (failure) {
      // The start of the node finds the same damage, and reports it.
      if (isDamage(failure)) return undefined;
      throw failure;
    }
  }

  /** Whether its node is the only member, as far as the folder knows. */
  get isAlone(): boolean {
    const { founders, node, isAlone } = this.record;
    return isAlone ?? (founders?.length === 1 && node === 1 && this.metBy(node).length === 0);
  }

  /** Undefined while it has no node. */
  get keptNode(): KeptNode | undefined {
    const { founders, node } = this.record;
    if (founders === undefined || node === undefined) return undefined;
    // The first start after a recovery cannot be that of an old copy.
    return { founders, node, met: this.metBy(node), isAlone: this.isAlone && hasStarted(this.folderOf(node), node) };
  }

  /** The founder, if the folder was recovered and has not begun its cluster. */
  get pendingFounder(): Founder | undefined {
    return this.record.founders?.find(({ name }) => name === "");
  }

  /** The addresses at which the node of a recovered folder stops old nodes. @throws StorageError */
  get formerAddresses(): readonly string[] {
    return readGeneration(this.folderOf(1))?.former ?? [];
  }

  /**
   * Completes a recovered folder before its first start. The folder may have been copied to other peers, which would write different
   * logs to the same backup, so each copy gets a generation of its own.
   *
   * @param addresses its node stops old nodes there, too. A restore into an empty folder knows none
   * @throws StorageError
   */
  beginRecovered(founder: Founder, name: string, addresses: readonly string[]): void {
    const { cluster, generation: first } = lineageOf([founder]);
    const folder = this.folderOf(1);
    const generation = first + randomInt(generationsOfCopies);
    const former = formerAddresses([...addresses, ...this.formerAddresses]);
    if (isThere(folder)) writeGeneration(folder, { ...readGeneration(folder), generation, former });
    this.keep({ name, founders: [{ ...founder, name, recovered: { cluster, generation } }], replaceable: undefined });
  }

  /** Leaves the cluster, and keeps its data for good. Returns where that is. */
  setAside(): string | undefined {
    const { name, address } = this.record;
    const record = { token: randomUUID(), hasOldData: true, isSetAside: true, name, address };
    const uncommitted = beginSwap(this.#path);
    writeRecord(uncommitted, record);
    try {
      return commitSwap(this.#path);
    } finally {
      if (!isThere(uncommitted)) this.record = record;
    }
  }

  /** Completes a `setAside` that the disk has interrupted. Otherwise `makeRoom` and `dropFormer` would delete the old data. */
  finishSetAside(): void {
    finishSwap(this.#path);
  }

  folderOf(node: number): string {
    return join(this.#path, `node-${node}`);
  }

  /** The other nodes with which a node has been connected. */
  metBy(node: number): readonly number[] {
    const disks = Object(readJson(readIfThere(join(this.folderOf(node), "disks.json"))));
    return Object.keys(disks).map(Number).filter(Number.isInteger);
  }

  /** Sets the folder of the last node aside. If that node never was a member, the one before stays instead. */
  makeRoom(): void {
    const former = join(this.#path, "former");
    for (const name of this.#nodeFolders) {
      if (isThere(former)) rmSync(join(this.#path, name), { recursive: true });
      else renameSync(join(this.#path, name), former);
    }
    nodeFiles().syncFolder(this.#path);
  }

  /** The present node is a member, and has the state. */
  dropFormer(): void {
    if (!isThere(join(this.#path, "former"))) return;
    rmSync(join(this.#path, "former"), { recursive: true, force: true });
    nodeFiles().syncFolder(this.#path);
  }

  get #nodeFolders(): readonly string[] {
    return readdirSync(this.#path).filter((name) => /^node-\d+$/.test(name));
  }
}

/** The peer removes the folders of its earlier nodes, and a user may have one with such a name. @throws ConfigurationError */
function requireOfNode(folder: string): void {
  const names = statSync(folder).isDirectory() ? readdirSync(folder) : undefined;
  if (names?.length === 0 || names?.some((name) => /^(cluster\.json|lock\.sqlite|node-\d+$)/.test(name)) === true)
    return;
  throw new ConfigurationError({
    message: `${folder} is not the folder of a node, but a peer would remove it; give the peer a data folder of its own`,
  });
}

/**
 * Writes the record of a peer that is the only founder of a recovered cluster. The founder gets its name at the first start,
 * because the peer may have to find itself in its list first.
 */
export function writeRecoveredPeer(data: string, into: string, recovered: Founder["recovered"], known: number): void {
  const { name, address, founders, replaceable: earlier } = Object(readJson(readIfThere(join(data, "peer.json"))));
  const token = randomUUID();
  // A repeated command also knows the generation that the first one wrote. That has never run, so it does not count.
  const isOwn = known === founders?.[0]?.recovered?.generation;
  const replaceable = { generation: isOwn && isCount(earlier?.generation) ? earlier.generation : known };
  writeRecord(into, { token, founders: [{ name: "", token, recovered }], node: 1, name, address, replaceable });
}

function writeRecord(folder: string, record: KeptRecord): void {
  const path = join(folder, "peer.json");
  try {
    const text = `${JSON.stringify(record)}\n`;
    // Tools such as nodemon restart the program after each write of a `.json` file.
    if (!isDeepStrictEqual(readJson(readIfThere(path)), JSON.parse(text))) writeWholeFile(path, text);
  } catch (cause) {
    throw new StorageError("io", path, `cannot write it: ${errorMessage(cause)}`, { cause });
  }
}

/** Whether a node could not start because a file of its folder is damaged. */
export function isDamage(failure: unknown): boolean {
  return causesOf(failure).some(({ name, reason }) => name === "StorageError" && reason === "corrupt");
}
