/**
 * Measures a defined machine with a large state: the time of a command, and the longest pauses for commands.
 *
 *     node --conditions=@synod/source packages/machines/bench/million-entries.ts [ENTRIES] [Map | object | array]
 *
 * Each entry is an object with two numbers. Times are processor time of this thread, including its garbage collection.
 */
import { defineMachine, encodeActivate, encodeMachineCommand, newStore } from "@synod/machines/internal";
import { StoreWithMachines } from "@synod/machines/internal";
import { ByteReader, ByteWriter } from "@synod/wire";

interface Entry {
  id: number;
  count: number;
}

const size = Number(process.argv[2] ?? 1_000_000);
const entries = (): Entry[] => Array.from({ length: size }, (_, id) => ({ id, count: 0 }));

function msOf(work: () => void): number {
  const before = process.threadCpuUsage();
  work();
  const { user, system } = process.threadCpuUsage(before);
  return (user + system) / 1000;
}

function measure<State extends object>(
  name: string,
  initial: () => State,
  get: (state: State, id: number) => Entry | undefined,
  add: (state: State, entry: Entry) => unknown,
): void {
  if ((process.argv[3] ?? name) !== name) return;
  const change = (state: State, id: number): void => {
    Object.assign(get(state, id % size) ?? {}, { count: id });
    add(state, { id: size + id, count: 0 });
  };
  const fail = (state: State, id: number): void => {
    change(state, id);
    throw new Error("refused");
  };
  const options = { name, initial, commands: { change, fail } };
  const previous = defineMachine(import.meta, { ...options, version: 1 });
  const migrate = (state: State): State => {
    for (let id = 0; id < size; id++) Object.assign(get(state, id) ?? {}, { count: 1 });
    return state;
  };
  const machine = new StoreWithMachines(newStore(), [{ ...previous, version: 2, previous, migrate }]);
  const [input, reply] = [new ByteWriter(), new ByteWriter()];
  const apply = (write: () => void): void => {
    input.clear();
    reply.clear();
    write();
    machine.apply(new ByteReader(input.view()), reply, 1);
  };
  let calls = 0;
  const call = (command: string): void =>
    apply(() => encodeMachineCommand(input, { machine: name, name: command, input: (calls += 7919) }));
  const microsecondsOf = (command: string, times = 5000): number =>
    (1000 * msOf(() => Array.from({ length: times }, () => call(command)))) / times;

  apply(() => encodeActivate(input, name, 0, 1));
  microsecondsOf("change");
  const [command, throwing] = [microsecondsOf("change"), microsecondsOf("fail")];
  console.log(`${name}: a command ${command.toFixed(1)} µs, one that throws ${throwing.toFixed(1)} µs`);
  // A snapshot is written one part at a time, and a digest reads eight at once. A command runs after each step.
  const [snapshot, digest] = [1, 8].map((partsAtOnce) => {
    const parts = machine.snapshot(true);
    const pauses: number[] = [];
    for (let isDone = false; !isDone;) {
      const step = (): void =>
        void (isDone = Array.from({ length: partsAtOnce }, () => parts.next().done).includes(true));
      pauses.push(
        msOf(step),
        msOf(() => call("change")),
      );
    }
    return `${Math.max(...pauses).toFixed(0)} of ${pauses.reduce((sum, ms) => sum + ms).toFixed(0)} ms`;
  });
  console.log(`  longest pause: snapshot ${snapshot}, digest ${digest}`);
  const migration = msOf(() => apply(() => encodeActivate(input, name, 1, 2)));
  console.log(`  migration of every entry: ${migration.toFixed(0)} ms`);
}

measure(
  "Map",
  () => new Map(entries().map((entry) => [`key ${entry.id}`, entry])),
  (state, id) => state.get(`key ${id}`),
  (state, entry) => state.set(`key ${entry.id}`, entry),
);
measure(
  "object",
  () => Object.fromEntries(entries().map((entry) => [`key ${entry.id}`, entry])),
  (state, id) => state[`key ${id}`],
  (state, entry) => (state[`key ${entry.id}`] = entry),
);
measure(
  "array",
  entries,
  (state, id) => state[id],
  (state, entry) => state.push(entry),
);
