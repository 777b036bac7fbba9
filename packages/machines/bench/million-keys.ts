/**
 * Measures the costs of a large key-value state: the memory for each key, and the longest pauses for commands.
 *
 *     node --expose-gc --conditions=@synod/source packages/machines/bench/million-keys.ts [KEYS] [VALUE BYTES] [revisions]
 *
 * Keys have 16 bytes, and so do values by default. Memory is the size of the heap and its array buffers after garbage
 * collection, minus the size before the test. Times are processor time of this thread.
 */
import { encodeBegin, encodeCount, encodeKeys, encodePut, KeyValueMachine } from "@synod/store/internal";
import { ByteReader, ByteWriter } from "@synod/wire";

const keyCount = Number(process.argv[2] ?? 1_000_000);
const value = "sixteen byte val".repeat(40).slice(0, Number(process.argv[3] ?? 16));
const machine = new KeyValueMachine();
const input = new ByteWriter();
const reply = new ByteWriter();
const reader = new ByteReader(input.view());

function give(how: "apply" | "query", write: (input: ByteWriter) => void): void {
  input.clear();
  reply.clear();
  write(input);
  reader.reset(input.view());
  if (how === "apply") machine.apply(reader, reply, 1);
  else machine.query(reader, reply);
}

/** Every key once while `index` goes through all. */
const keyOf = (index: number): string => String((index * 102_947) % keyCount).padStart(16, "0");
const put = (index: number): void => give("apply", (command) => encodePut(command, keyOf(index), value));

function milliseconds(work: () => void): number {
  const before = process.threadCpuUsage();
  work();
  const { user, system } = process.threadCpuUsage(before);
  return (user + system) / 1000;
}

function heldBytes(): number {
  if (globalThis.gc === undefined) throw new Error("start it with --expose-gc");
  globalThis.gc();
  const { heapUsed, arrayBuffers } = process.memoryUsage();
  return heapUsed + arrayBuffers;
}

const shown = (figure: number): string => figure.toPrecision(3);

if (process.argv[4] === "revisions") give("apply", encodeBegin);
const before = heldBytes();
let longest = 0;
const all = milliseconds(() => {
  for (let index = 0; index < keyCount;) {
    const end = Math.min(keyCount, index + 100);
    const taken = milliseconds(() => {
      for (; index < end; index++) put(index);
    });
    longest = Math.max(longest, taken);
  }
});
console.log(`a new key: ${shown((all * 1000) / keyCount)} µs; the slowest hundred of them took ${shown(longest)} ms`);
console.log(
  `memory: ${shown((heldBytes() - before) / keyCount)} bytes a key, ${16 + value.length} of them its own and its value's`,
);

const pages = milliseconds(() => {
  for (let i = 0; i < 100; i++) give("query", (query) => encodeKeys(query, "0", keyOf(i), 1000));
});
const counts = milliseconds(() => {
  for (let i = 0; i < 100; i++) give("query", (query) => encodeCount(query, keyOf(i).slice(0, 12)));
});
console.log(`a page of 1000 keys: ${shown(pages / 100)} ms; a count: ${shown(counts / 100)} ms`);

for (let round = 1; round <= 3; round++) {
  let parts: Iterator<Uint8Array> = [][Symbol.iterator]();
  const call = milliseconds(() => {
    parts = machine.snapshot();
  });
  const stops: number[] = [];
  for (let done = false; !done;) {
    stops.push(milliseconds(() => (done = parts.next().done === true)));
    // Commands continue meanwhile.
    for (let i = 0; i < 100; i++) put(stops.length * 100 + i);
  }
  const [slowest = 0] = stops.toSorted((one, other) => other - one);
  const median = stops.toSorted((one, other) => one - other)[stops.length >> 1] ?? 0;
  console.log(
    `snapshot ${round}: the call ${shown(call)} ms, each of ${stops.length} parts ${shown(median)} ms, the slowest ${shown(slowest)} ms`,
  );
}
