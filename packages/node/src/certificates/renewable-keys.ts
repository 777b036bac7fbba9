/** Keys that follow their files. */
import type { TlsKeys } from "@synod/transports/network";
import { RenewableKeys, secureContextOf } from "@synod/transports/internal/network";
import { unwatchFile, watchFile } from "node:fs";
import { clearTimeout, setTimeout } from "node:timers";
import { showCause } from "../config/sources.ts";
import { readCrlFile } from "./crl-file.ts";

/** How often files are checked for changes, in milliseconds. */
const lookMs = 1000;

/**
 * Calls `read` when one of the files has changed. The result ends that. If `read` throws, it is repeated, because a
 * certificate may only become valid later. `failed` is called for the first failure after each change.
 *
 * @param mayHaveChanged whether to call `read` at once, too
 */
export function watchFiles(
  paths: readonly (string | undefined)[],
  read: () => void,
  failed?: (failure: unknown) => void,
  mayHaveChanged = false,
): () => void {
  const given = paths.filter((path) => path !== undefined);
  let retry: NodeJS.Timeout | undefined;
  const attempt = (isFirst: boolean): void => {
    clearTimeout(retry);
    try {
      read();
    } catch (failure) {
      retry = setTimeout(attempt, lookMs, false).unref();
      if (isFirst) failed?.(failure);
    }
  };
  const changed = (): void => attempt(true);
  // Node has one watcher for each path, and would warn of a leak from the eleventh connection on.
  for (const path of given) watchFile(path, { interval: lookMs, persistent: false }, changed).setMaxListeners(0);
  if (mayHaveChanged) changed();
  return () => {
    clearTimeout(retry);
    for (const path of given) unwatchFile(path, changed);
  };
}

/**
 * Reads the list of revoked certificates apart from the other files, so that a fault in one does not delay a change of the other.
 * Returns whether the keys have changed.
 *
 * @throws Error for the first fault, after the rest has been renewed
 */
export function renewKeys(keys: RenewableKeys, crlFile: string | undefined, readOthers: () => TlsKeys): boolean {
  const faults: unknown[] = [];
  const readOr = <Content>(read: () => Content, present: Content): Content => {
    try {
      return read();
    } catch (failure) {
      faults.push(failure);
      return present;
    }
  };
  const { authority, certificate, key } = readOr(readOthers, keys);
  const crl = crlFile === undefined ? undefined : readOr(() => readCrlFile(crlFile), keys.crl);
  const isChanged = keys.renew({ authority, certificate, key, crl });
  if (faults.length > 0) throw faults[0];
  return isChanged;
}

/** The keys of a client, which follow their files while a connection uses them. */
export class FileKeys extends RenewableKeys {
  readonly #paths: readonly (string | undefined)[];
  readonly #crlFile: string | undefined;
  readonly #read: () => TlsKeys;

  /** @param read reads all files but the list, and throws if they cannot be used */
  constructor(keys: TlsKeys, files: Readonly<Record<string, string | undefined>>, read: () => TlsKeys) {
    super(keys);
    this.#paths = Object.values(files);
    this.#crlFile = files["crl"];
    this.#read = read;
  }

  override watch(renewed: (keys: TlsKeys) => void): () => void {
    // The files may have changed since the configuration was loaded, and the new watcher must hear of that.
    const stops = [super.watch(renewed), watchFiles(this.#paths, () => this.#reload(), warn, true)];
    return () => stops.forEach((stop) => stop());
  }

  #reload(): void {
    renewKeys(this, this.#crlFile, () => {
      const keys = this.#read();
      secureContextOf(keys);
      return keys;
    });
  }
}

function warn(failure: unknown): void {
  process.emitWarning(`${showCause(failure)}; the client continues with its present certificate`, "SynodWarning");
}
