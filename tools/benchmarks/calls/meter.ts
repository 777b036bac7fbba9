/** How a call is measured: by the processor time of the client and its servers, and by the clock. */
import { coreSeconds } from "../processor-time.ts";

/** For one item, in microseconds. */
export interface Cost {
  readonly processor: number;
  readonly elapsed: number;
}

/** How long a load is measured. A longer one gives steadier figures. */
const loadMs = Number(process.env["SYNOD_BENCHMARK_MS"] ?? 500);

export class Meter {
  readonly #pids: readonly number[];

  constructor(pids: readonly number[]) {
    this.#pids = pids;
  }

  /** @param work returns its number of items */
  async once(work: () => Promise<number>): Promise<Cost> {
    const seconds = coreSeconds(this.#pids);
    const ms = performance.now();
    const items = await work();
    const elapsed = (1e3 * (performance.now() - ms)) / items;
    return { processor: (1e6 * (coreSeconds(this.#pids) - seconds)) / items, elapsed };
  }

  /** Each caller makes one call after the other. The first half only lets V8 compile the code. */
  async load(callers: number, call: (caller: number) => Promise<unknown>, itemsPerCall = 1): Promise<Cost> {
    await repeat(callers, call);
    return this.once(async () => itemsPerCall * (await repeat(callers, call)));
  }
}

/** Returns the number of calls. */
export async function repeat(
  callers: number,
  call: (caller: number) => Promise<unknown>,
  durationMs = loadMs,
): Promise<number> {
  const until = performance.now() + durationMs;
  let calls = 0;
  await together(callers, async (caller) => {
    for (; performance.now() < until; calls++) await call(caller);
  });
  return calls;
}

export function times<Item>(count: number, make: (index: number) => Item): Item[] {
  return Array.from({ length: count }, (_, index) => make(index));
}

export function together<Result>(count: number, call: (index: number) => Promise<Result>): Promise<Result[]> {
  return Promise.all(times(count, call));
}

export async function drain(items: AsyncIterable<unknown>): Promise<void> {
  for await (const _ of items) continue;
}
