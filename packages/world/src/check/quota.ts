/**
 * Checks that a store refuses exactly the writes that would let it outgrow its quota. A refused write changes nothing, and one
 * that adds nothing is never refused. It follows the chosen log, and shares no code with the store.
 */
import { byteString } from "@synod/wire/internal";
import type { Report } from "../base/violation.ts";
import { readCommand, type Command } from "./model/commands.ts";
import type { RequestRun } from "./sessions.ts";

/** What a key counts for the quota, besides its bytes and those of its value. */
export const keyOverheadBytes = 64;

export class QuotaChecker {
  readonly #quotaBytes: number;
  readonly #report: Report;
  readonly #values = new Map<string, string>();
  #sizeBytes = 0;
  /** For each command, by its bytes, the size before it and what it would add. */
  readonly #runs = new Map<string, { readonly sizeBytes: number; readonly addedBytes: number }>();

  constructor(quotaBytes: number, report: Report) {
    this.#quotaBytes = quotaBytes;
    this.#report = report;
  }

  /** Requests run in the next slot. */
  runs(_slot: number, requests: readonly RequestRun[]): void {
    for (const bytes of requests.flatMap(({ commands }) => commands)) {
      const command = readCommand(bytes);
      if (!("key" in command)) continue;
      const { key } = command;
      const before = this.#values.get(key);
      const after = valueAfter(command, before);
      const addedBytes = sizeOf(key, after) - sizeOf(key, before);
      this.#runs.set(byteString(bytes), { sizeBytes: this.#sizeBytes, addedBytes });
      if (this.#sizeBytes + addedBytes > this.#quotaBytes) continue;
      this.#sizeBytes += addedBytes;
      if (after === undefined) this.#values.delete(key);
      else this.#values.set(key, after);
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

function valueAfter(command: Command, before: string | undefined): string | undefined {
  switch (command.kind) {
    case "set":
      return command.value;
    case "append":
      return (before ?? "") + command.value;
    case "cas":
      return before === command.expected ? command.value : before;
    case "remove":
      return undefined;
    default:
      return before;
  }
}

function sizeOf(key: string, value: string | undefined): number {
  return value === undefined ? 0 : keyOverheadBytes + key.length + value.length;
}
