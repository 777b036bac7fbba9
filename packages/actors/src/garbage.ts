/** V8 collects garbage only while a thread allocates memory. So a thread that has become idle would keep all that its last work has left. */
import { setImmediate, setTimeout } from "node:timers";
import { getHeapStatistics } from "node:v8";

/** The length of a period for a small heap. */
const minPeriodMs = 10_000;
/** For a large heap, a period has a millisecond for each of these bytes. */
const heapBytesPerMs = 4000;
/** A thread is quiet below a quarter of its peak load, if that was at least this share of a core. */
const minPeakLoad = 0.05;
/** The store frees compacted changes up to 20 seconds later, so several quiet periods end with a collection. */
const quietPeriods = 3;
/** A short command can drop a large machine, so there is also a collection after this many periods. */
const maxPeriods = 30;
/** V8 begins a collection when the buffers of a thread have grown by half of this. */
const pressureBytes = 128 * 1024 * 1024;
/** A pause for this many bytes of live objects is short. */
const smallBytes = 16 * 1024 * 1024;

/** Makes V8 collect in short steps, so that no heartbeat is late. That frees buffers, but V8 keeps the pages of its heap. */
export function beginCollection(): void {
  // A resizable buffer takes no memory until it is written. The transfer frees it, while `resize` would write to all of it.
  new ArrayBuffer(pressureBytes, { maxByteLength: pressureBytes }).transfer(0);
}

/** Returns a function that takes the load of each period, and says whether a collection is due. Under a steady load, V8 needs no help. */
export function collectionSchedule(): (load: number) => boolean {
  let peakLoad = 0;
  let quiet = 0;
  let periods = 0;
  return (load) => {
    periods += 1;
    quiet = peakLoad >= minPeakLoad && load < peakLoad / 4 ? quiet + 1 : 0;
    peakLoad = quiet === quietPeriods ? 0 : Math.max(peakLoad, load);
    return quiet > 0 || periods % maxPeriods === 0;
  };
}

export function collectWhenQuiet(isDue = collectionSchedule()): void {
  const periodMs = Math.max(minPeriodMs, getHeapStatistics().used_heap_size / heapBytesPerMs);
  const before = process.threadCpuUsage();
  setTimeout(() => {
    const { user, system } = process.threadCpuUsage(before);
    if (isDue((user + system) / 1000 / periodMs)) beginCollection();
    collectWhenQuiet(isDue);
  }, periodMs).unref();
}

/** Collects, and returns the free pages of the heap to the system. It stops the thread for some milliseconds per megabyte of live objects. */
export function shrinkHeap(): void {
  // Node's permission model forbids the inspector.
  if (process.permission !== undefined) return;
  const session = new (process.getBuiltinModule("node:inspector").Session)();
  session.connect();
  // The session must outlive the call of its callback.
  session.post("HeapProfiler.collectGarbage", () => setImmediate(() => session.disconnect()));
}

/** Returns a function that takes each new size of a state. It shrinks the heap when a large state has become small. */
export function shrinkAfterDeletes(shrink = shrinkHeap): (sizeBytes: number) => void {
  let peakBytes = 0;
  return (sizeBytes) => {
    peakBytes = Math.max(peakBytes, sizeBytes);
    if (peakBytes < 2 * smallBytes || sizeBytes > smallBytes) return;
    peakBytes = sizeBytes;
    shrink();
  };
}
