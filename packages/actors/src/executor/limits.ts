/**
 * The time and the memory that the code of machines gets. V8's limit cannot guard the memory: if one large array, map or string takes a
 * thread beyond it, V8 ends the whole process. So that limit is put out of reach, and the thread's handle watches the heap.
 */
import { totalmem } from "node:os";
import { setFlagsFromString } from "node:v8";
import { getEnvironmentData, setEnvironmentData, type Worker } from "node:worker_threads";

export const callLimits = { minMs: 100, defaultMs: 10_000, maxMs: 3_600_000 } as const;

const mebibyte = 2 ** 20;
/** The memory that a node needs without machines. */
const nodeMiB = 192;
/** The smallest default heap. */
const minHeapMiB = 64;
/** The largest default heap. */
const maxHeapMiB = 4096;
/** Room for a few of V8's largest objects, which have 1 GiB. */
const spareMiB = 4096;
/** The longest wait for a thread to begin, and for another node that starts its executor. */
const beginMs = 2000;
const flagKey = "synod.heapFlag";
const flagField = { isTaken: 0, begun: 1 } as const;

/** Node's option for the size of heaps, or else half of the memory that the node leaves. */
export function heapLimitBytes(): number {
  const halfMiB = Math.floor((memoryMiB() - nodeMiB) / 2);
  return (optionMiB() ?? Math.max(minHeapMiB, Math.min(halfMiB, maxHeapMiB))) * mebibyte;
}

/** Lets the threads that this thread starts take turns with V8's flag for heaps, which belongs to the whole process. */
export function shareHeapFlag(): Int32Array {
  if (getEnvironmentData(flagKey) === undefined) setEnvironmentData(flagKey, new Int32Array(new SharedArrayBuffer(8)));
  return getEnvironmentData(flagKey) as Int32Array;
}

/** Starts a thread whose heap can grow far beyond the limit. @param start gets the first statement for the thread, too */
export function withSpareHeap(start: (maxOldGenerationSizeMb: number, first?: string) => Worker): Worker {
  const option = optionMiB();
  const sizeMiB = heapLimitBytes() / mebibyte + spareMiB;
  if (option === undefined) return start(sizeMiB);
  // The flag overrides the limit of each thread that begins while it is set, so it is set only until this one has its heap.
  const flag = shareHeapFlag();
  while (Atomics.exchange(flag, flagField.isTaken, 1) === 1) {
    // A thread that was ended meanwhile never gives it back.
    if (Atomics.wait(flag, flagField.isTaken, 1, 2 * beginMs) === "timed-out") break;
  }
  try {
    setFlagsFromString(`--max-old-space-size=${sizeMiB}`);
    const begun = Atomics.load(flag, flagField.begun);
    const shared = `process.getBuiltinModule("node:worker_threads").getEnvironmentData("${flagKey}")`;
    const tell = `Atomics.add(${shared}, ${flagField.begun}, 1); Atomics.notify(${shared}, ${flagField.begun});`;
    const worker = start(sizeMiB, tell);
    Atomics.wait(flag, flagField.begun, begun, beginMs);
    return worker;
  } finally {
    setFlagsFromString(`--max-old-space-size=${option}`);
    Atomics.store(flag, flagField.isTaken, 0);
    Atomics.notify(flag, flagField.isTaken);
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
