/**
 * A peer stops its node as soon as the node's folder is gone. A copy may arrive only later, when the node can no longer compare it
 * with its log. So the peer keeps any folder but the original from starting.
 */
import { NodeStarts } from "@synod/actors/internal";
import { errorCode, StorageError } from "@synod/storage/internal";
import { statSync } from "node:fs";
import { join } from "node:path";

export class OriginalFolder {
  readonly #path: string;
  readonly #node: number;
  readonly #identity: string | undefined;

  /** @param path the folder from which the node has just started */
  constructor(path: string, node: number) {
    this.#path = path;
    this.#node = node;
    this.#identity = identityOf(path);
  }

  /** If a copy has taken its place, marks that as old. Returns what to report, if anything. */
  markCopy(): string | undefined {
    try {
      const isCopy = (identityOf(this.#path) ?? this.#identity) !== this.#identity;
      if (!isCopy || !new NodeStarts(this.#path, this.#node).markAsOld()) return undefined;
      return `a copy has replaced ${this.#path} while the peer ran; it may lack acknowledged writes, and will not start`;
    } catch (failure) {
      if (errorCode(failure) === undefined && !(failure instanceof StorageError)) throw failure;
      // The copy may be incomplete. The next round tries again.
      return undefined;
    }
  }
}

/** This file never changes after the first start. The number of a deleted file is soon used again. */
function identityOf(folder: string): string | undefined {
  const found = statSync(join(folder, "cluster.json"), { throwIfNoEntry: false });
  return found && `${found.ino} ${found.birthtimeMs}`;
}
