/** V8 collects garbage only while a thread allocates memory. So a thread that has become idle would keep all that its last work has left. */
import { setImmediate, setTimeout } from "node:timers";
import { getHeapStatistics } from "node:v8";

/** The time between two collections, which is longer for a large heap. */
const [minIntervalMs, heapBytesPerMs] = [10_000, 4000];
/** V8 begins a collection when the buffers of a thread have grown by half of this. */
const pressureBytes = 128 * 1024 * 1024;
/** A pause for this many bytes of live objects is short. */
const smallBytes = 16 * 1024 * 1024;

/** Makes V8 collect in short steps, so that no heartbeat is late. That frees buffers, but V8 keeps the pages of its heap. */
export function beginCollection(): void {
  // A resizable buffer takes no memory until it is written. The transfer frees it, while `resize` would write to all of it.
  new ArrayBuffer(pressureBytes, { maxByteLength: pressureBytes }).transfer(0);
}

export function collectRegularly(): void {
  const intervalMs = Math.max(minIntervalMs, getHeapStatistics().used_heap_size / heapBytesPerMs);
  setTimeout(() => (beginCollection(), collectRegularly()), intervalMs).unref();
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
