/**
 * The time and the memory that the code of machines gets. V8's limit cannot guard the memory: if one large array, map or string takes a
 * thread beyond it, V8 ends the whole process. So that limit is put out of reach, and the thread's handle watches the heap.
 */
import { totalmem } from "node:os";
import { clearTimeout, setTimeout } from "node:timers";
import { setFlagsFromString } from "node:v8";
import type { Worker } from "node:worker_threads";

export const callLimits = { minMs: 100, defaultMs: 10_000, maxMs: 3_600_000 } as const;

const mebibyte = 2 ** 20;
/** In MiB: what a node needs without machines, and the range of the default heap. */
const [nodeMiB, minHeapMiB, maxHeapMiB] = [192, 64, 4096];
/** Room for a few of V8's largest objects, which have 1 GiB. */
const spareMiB = 4096;
/** Other nodes of the process start their executors at about the same time, and the option belongs to all threads. */
const restoreMs = 1000;
let restoring: NodeJS.Timeout | undefined;

/** Node's option for the size of heaps, or else half of the memory that the node leaves. */
export function heapLimitBytes(): number {
  const halfMiB = Math.floor((memoryMiB() - nodeMiB) / 2);
  return (optionMiB() ?? Math.max(minHeapMiB, Math.min(halfMiB, maxHeapMiB))) * mebibyte;
}

/** Starts a thread whose heap can grow far beyond the limit. */
export function withSpareHeap(start: (maxOldGenerationSizeMb: number) => Worker): Worker {
  const [option, sizeMiB] = [optionMiB(), heapLimitBytes() / mebibyte + spareMiB];
  if (option === undefined) return start(sizeMiB);
  // The option overrides the limit of each thread that begins while it is set.
  const setOption = (value: number): void => setFlagsFromString(`--max-old-space-size=${value}`);
  const restore = (): void => {
    clearTimeout(restoring);
    restoring = setTimeout(() => setOption(option), restoreMs).unref();
  };
  clearTimeout(restoring);
  setOption(sizeMiB);
  try {
    return start(sizeMiB).once("online", restore);
  } catch (failure) {
    restore();
    throw failure;
  }
}

function optionMiB(): number | undefined {
  const options = [process.env["NODE_OPTIONS"], ...process.execArgv].join(" ").replaceAll("_", "-");
  const last = (name: string): number =>
    Number([...options.matchAll(RegExp(`--${name}[= ]([\\d.]+)`, "g"))].at(-1)?.[1]);
  const ofShare = Math.floor((memoryMiB() * last("max-old-space-size-percentage")) / 100);
  return ofShare || last("max-old-space-size") || undefined;
}

function memoryMiB(): number {
  return Math.min(totalmem(), process.constrainedMemory() || Infinity) / mebibyte;
}
