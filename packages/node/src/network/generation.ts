/**
 * A recovered cluster keeps its name, because the certificates contain it. Its generation tells it from the cluster before:
 * about the slot at which it began, or 0 if it was never recovered. Nodes of different generations refuse each other. An old
 * node stops for good only when the new cluster calls it for that, after it has found no working majority of old nodes.
 */
import { generationFile } from "@synod/actors/internal";
import { readIfThere, StorageError, writeWholeFile } from "@synod/storage/internal";
import { Refused } from "@synod/transports/network";
import { join } from "node:path";

export interface GenerationRecord {
  /** "open" for a joining node that has not met a member yet, and will take the generation of the first. */
  readonly generation: number | "open";
  /** The addresses of the nodes of earlier generations. */
  readonly former?: readonly string[];
  /** If the generation comes from survivors, and not from a backup: the last slot that they had. */
  readonly recoveredThrough?: number | undefined;
  /** The address at which an earlier generation was found with a majority. This node has given way to it, and must not run. */
  readonly workedAt?: string | undefined;
  /** Whether a later generation has stopped the node. */
  readonly isReplaced?: boolean;
}

export const replacedNotice =
  "the cluster was recovered without this node, which must not run again; keep its folder, which may have writes that the new cluster lacks";

/** Undefined if the folder has no record, as in a cluster that was never recovered. @throws StorageError */
export function readGeneration(folder: string): GenerationRecord | undefined {
  const path = join(folder, generationFile);
  const text = readIfThere(path);
  if (text === undefined) return undefined;
  try {
    const { generation, former = [], workedAt, isReplaced, recoveredThrough } = JSON.parse(text);
    if (generation !== "open" && !Number.isSafeInteger(generation)) throw new TypeError("it has no generation");
    return {
      generation,
      former: former.map(String),
      workedAt: workedAt?.toString(),
      isReplaced: isReplaced === true,
      ...(Number.isSafeInteger(recoveredThrough) && { recoveredThrough }),
    };
  } catch (cause) {
    throw new StorageError("corrupt", path, "expected the generation of the cluster, as JSON", { cause });
  }
}

/** @throws StorageError */
export function writeGeneration(folder: string, record: GenerationRecord): void {
  writeWholeFile(join(folder, generationFile), `${JSON.stringify(record)}\n`);
}

export class Generation {
  readonly #folder: string;
  readonly #replaced: (failure: StorageError) => void;
  #record: GenerationRecord;
  /** The node stops even if its disk cannot record that yet. */
  #isReplaced: boolean;

  /** @param isNew whether the node joins, and has never been connected to another one */
  constructor(folder: string, isNew: boolean, replaced: (failure: StorageError) => void) {
    this.#folder = folder;
    this.#replaced = replaced;
    this.#record = readGeneration(folder) ?? { generation: isNew ? "open" : 0 };
    this.#isReplaced = this.#record.isReplaced === true;
  }

  get own(): GenerationRecord["generation"] {
    return this.#record.generation;
  }

  /** Compares the generation of another node. Earlier releases name none. @throws Refused */
  meet(node: number, said: unknown = 0): void {
    if (said !== "open" && !Number.isSafeInteger(said)) throw new Refused(`node ${node} names no valid generation`);
    if (this.own === "open") return this.#keep({ generation: said === "open" ? said : Number(said) });
    this.hear(undefined);
    if (said === "open" || said === this.own) return;
    throw new Refused(
      Number(said) < this.own
        ? `node ${node} belongs to the cluster as it was before its recovery`
        : `node ${node} belongs to a recovered or restored cluster, which has not replaced this one`,
    );
  }

  /** Stops this node if the generation is a later one. @throws Refused if this node is replaced, now or earlier */
  hear(said: unknown): void {
    const { generation } = this.#record;
    if (!this.#isReplaced && Number.isSafeInteger(said) && generation !== "open" && Number(said) > generation) {
      this.#isReplaced = true;
      this.#replaced(new StorageError("version", this.#folder, replacedNotice));
    }
    if (!this.#isReplaced) return;
    if (this.#record.isReplaced !== true) this.#keep({ ...this.#record, isReplaced: true });
    throw new Refused(replacedNotice);
  }

  #keep(record: GenerationRecord): void {
    try {
      writeGeneration(this.#folder, record);
    } catch (cause) {
      throw new Refused(`the generation of the cluster cannot be recorded here: ${String(cause)}`, { cause });
    }
    this.#record = record;
  }
}
