/**
 * What a compliance suite needs to test an adapter. A suite is a list of cases for any test runner:
 *
 *     for (const { name, run } of logCompliance) test(name, () => run(newPlace))
 */
import type { StorageError } from "../error.ts";

/** A place where an adapter keeps its data, empty at first. */
export interface Place<Adapter> {
  /** Opens the stored data. Before the next call, the suite closes the adapter or calls `crash`. */
  open(): Adapter;
  /**
   * Closes the open adapter at once, like the worst failure that it is designed for: data that it reported as durable
   * remains, other data may be lost.
   */
  crash(): void;
}

export type NewPlace<Adapter> = () => Place<Adapter> | Promise<Place<Adapter>>;

export interface ComplianceCase<Adapter> {
  readonly name: string;
  /** Rejects when the adapter does not comply. */
  readonly run: (newPlace: NewPlace<Adapter>) => Promise<void>;
}

/** Turns a function that takes a callback into a promise. The promise also rejects if the callback is called twice. */
export async function completed(start: (done: (failure?: StorageError) => void) => void): Promise<void> {
  let calls = 0;
  await new Promise<void>((resolve, reject) => {
    start((failure) => {
      calls += 1;
      if (failure === undefined) resolve();
      else reject(failure);
    });
  });
  if (calls !== 1) throw new Error(`done was called ${calls} times`);
}

/** `size` bytes. Each `seed` gives different ones. */
export function sampleBytes(size: number, seed: number): Uint8Array {
  return Uint8Array.from({ length: size }, (_, i) => (i * 31 + (i >>> 8) * 7 + (i >>> 16) * 13 + seed * 101) & 0xff);
}
