/**
 * Checks that a store refuses exactly the writes that would let it outgrow its quota. A refused write changes nothing, and one
 * that adds nothing is never refused. It follows the chosen log, and shares no code with the store.
 */
import { byteString } from "@synod/wire/internal";
import type { Report } from "../base/violation.ts";
import { readCommand } from "./model/commands.ts";
import { StoreModel } from "./model/store-model.ts";
import type { RequestRun } from "./sessions.ts";

/** What a key counts for the quota, besides its bytes and those of its value. */
export const keyOverheadBytes = 64;

export class QuotaChecker {
  readonly #quotaBytes: number;
  readonly #report: Report;
  #model = new StoreModel(true);
  /** For each command, by its bytes, the size before it and what it would add. */
  readonly #runs = new Map<string, { readonly sizeBytes: number; readonly addedBytes: number }>();

  constructor(quotaBytes: number, report: Report) {
    this.#quotaBytes = quotaBytes;
    this.#report = report;
  }

  /** Requests run in the next slot. */
  runs(slot: number, requests: readonly RequestRun[]): void {
    for (const bytes of requests.flatMap(({ commands }) => commands)) {
      const tried = this.#model.at(this.#model.revision);
      tried.apply(readCommand(bytes), slot);
      // Only the present keys matter, and a copy of all changes for each command would be slow.
      tried.changes = [];
      const sizeBytes = sizeOf(this.#model);
      const addedBytes = sizeOf(tried) - sizeBytes;
      this.#runs.set(byteString(bytes), { sizeBytes, addedBytes });
      if (sizeBytes + addedBytes <= this.#quotaBytes) this.#model = tried;
    }
  }

  /** A client gets the answer to a command. */
  isTold(command: Uint8Array, isRefused: boolean): void {
    // Another checker reports the answer to a command that has not run.
    const run = this.#runs.get(byteString(command));
    if (run === undefined || isRefused === run.sizeBytes + run.addedBytes > this.#quotaBytes) return;
    const store = `a store of ${run.sizeBytes} bytes with a quota of ${this.#quotaBytes}`;
    this.#report("quota", `${store} ${isRefused ? "refuses" : "takes"} a write that adds ${run.addedBytes}`);
  }
}

function sizeOf(model: StoreModel): number {
  const versions = model.range({ key: "", end: "\0" });
  return versions.reduce((sum, { key, value }) => sum + keyOverheadBytes + key.length + value.length, 0);
}
