/** Refuses commands that would let the machines outgrow the quota, or the heap of their executor. */
import { QuotaExceeded } from "@synod/machines/internal";
import type { Machines } from "./machines.ts";

/** Nobody repeats a timer, so timers may exceed the limit by this factor before they fail. */
export const timerShare = 1.1;

/** Accepted work may exceed the limit of rows by this share of it, or by `minReserveBytes` if that is more. */
const reserveShare = 0.5;
const minReserveBytes = 16 * 2 ** 20;

const rowRemedy = "delete rows, lower keepMs of workflows, or raise rowLimitBytes";

export class Quota {
  readonly #machines: Machines;
  readonly #heapBytes: number;
  /** What the store leaves of the cluster's quota. */
  quotaBytes = Infinity;
  rowLimitBytes = Infinity;

  constructor(machines: Machines, heapBytes: number) {
    this.#machines = machines;
    this.#heapBytes = heapBytes;
  }

  get #limitBytes(): number {
    return Math.min(this.quotaBytes, this.#heapBytes);
  }

  get areRowsFull(): boolean {
    return this.#areRowsAbove(this.rowLimitBytes - 1);
  }

  /** Like `admit`, for a command that has written its rows. @param beforeBytes the size of all rows before it */
  admitRows(machine: string, beforeBytes: number, share: number): void {
    const { sizeBytes } = this.#machines.rows;
    if (sizeBytes <= beforeBytes || !this.#areRowsAbove(share * this.rowLimitBytes)) return;
    const message =
      `the rows of all machines take ${mebibytes(beforeBytes - this.#machines.journalBytes)}, this call adds ${sizeBytes - beforeBytes} bytes, and their limit is ` +
      `${mebibytes(this.rowLimitBytes)}; ${rowRemedy}`;
    throw this.#refusal(machine, message);
  }

  /** Runs a part of accepted work that could grow without end. @throws RangeError if it adds rows beyond the reserve */
  withinReserve<Result>(work: () => Result): Result {
    const { rows } = this.#machines;
    const beforeBytes = rows.sizeBytes;
    const result = work();
    const reserveBytes = Math.max(reserveShare * this.rowLimitBytes, minReserveBytes);
    if (rows.sizeBytes <= beforeBytes || !this.#areRowsAbove(this.rowLimitBytes + reserveBytes)) return result;
    throw new RangeError(
      `the rows of all machines have used up their limit of ${mebibytes(this.rowLimitBytes)}, and the reserve of ` +
        `${mebibytes(reserveBytes)} for work under way; ${rowRemedy}`,
    );
  }

  /** @param share of the limit. @throws QuotaExceeded, or the `quotaError` of a built-in machine */
  admit(machine: string, growthBytes: number, share: number): void {
    if (growthBytes <= 0) return;
    const { sizeBytes, loaded } = this.#machines;
    if (sizeBytes + growthBytes <= share * this.#limitBytes) return;
    for (const each of loaded) each.needsRecount = true;
    const isHeap = this.#heapBytes < this.quotaBytes;
    const limit = isHeap ? "their executor's heap has room for" : "the store leaves them of the quota";
    const remedy = isHeap ? "give Node more memory with --max-old-space-size" : "raise quotaBytes";
    const message =
      `the objects of machines take ${mebibytes(sizeBytes)}, this call adds ${Math.ceil(growthBytes)} bytes, and ${limit} ` +
      `${mebibytes(this.#limitBytes)}; remove data, or ${remedy}`;
    throw this.#refusal(machine, message);
  }

  /** Journals do not count, because their objects count for the quota, and no user can shorten them. */
  #areRowsAbove(limitBytes: number): boolean {
    const { sizeBytes } = this.#machines.rows;
    return sizeBytes > limitBytes && sizeBytes - this.#machines.journalBytes > limitBytes;
  }

  #refusal(machine: string, message: string): Error {
    const QuotaError = this.#machines.builtIn.get(machine)?.quotaError ?? QuotaExceeded;
    return new QuotaError(message);
  }
}

function mebibytes(bytes: number): string {
  return `${(bytes / 2 ** 20).toFixed(1)} MiB`;
}
