/**
 * Frees a large file a little at a time. While a file system frees hundreds of megabytes at once, the syncs of the log on the same
 * disk can wait for a quarter of a second.
 *
 * Shortening a file would cut off those who still read it. So a reader holds it by a hard link, and a file with a link is left whole.
 */
import { randomUUID } from "node:crypto";
import fs from "node:fs";
import { setTimeout } from "node:timers";
import { errorCode } from "./error.ts";
import { heldSuffix } from "./files.ts";

const stepBytes = 8 * 1024 * 1024;
const pauseMs = 50;

/** Keeps a file whole until the returned function is called. Undefined if the file is gone, or its folder allows no link. */
export function hold(path: string): (() => void) | undefined {
  const link = `${path}.${randomUUID()}${heldSuffix}`;
  return succeeds(() => fs.linkSync(path, link)) ? () => void succeeds(() => fs.unlinkSync(link)) : undefined;
}

function succeeds(run: () => void): boolean {
  try {
    run();
    return true;
  } catch (cause) {
    if (errorCode(cause) === undefined) throw cause;
    return false;
  }
}

export class GradualRemoval {
  /** Only the latest file is freed gradually, so that removed files cannot fill the disk. */
  #latest: string | undefined;

  /** The name is gone at once. Returns false, and does nothing, if the file is small or readers could not have held it. */
  remove(path: string): boolean {
    this.#latest = path;
    const release = fs.statSync(path).size > stepBytes ? hold(path) : undefined;
    if (release === undefined) return false;
    release();
    const descriptor = fs.openSync(path, "r+");
    let leftBytes = 0;
    try {
      fs.unlinkSync(path);
      const { nlink, size } = fs.fstatSync(descriptor);
      if (nlink === 0) leftBytes = size;
    } finally {
      this.#shorten(path, descriptor, leftBytes - stepBytes);
    }
    return true;
  }

  /** Closing the file frees the rest, so a failure has no consequences. */
  #shorten(path: string, descriptor: number, sizeBytes: number): void {
    if (sizeBytes <= 0 || this.#latest !== path) return fs.close(descriptor, () => undefined);
    fs.ftruncate(descriptor, sizeBytes, (failure) => {
      setTimeout(() => this.#shorten(path, descriptor, failure ? 0 : sizeBytes - stepBytes), pauseMs).unref();
    });
  }
}
