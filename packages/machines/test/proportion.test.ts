/** A command costs what it touches. These tests count the accesses to the state instead of measuring time. */
import { ByteWriter } from "@synod/wire";
import { describe, expect, test } from "vitest";
import { LogTime } from "../src/defined/log-time.ts";
import { MachineState, RunningMachine } from "../src/defined/running-machine.ts";
import { defineMachine } from "../src/index.ts";

type Entry = { count: number };
type State = { map: Map<number, Entry>; object: Record<string, Entry>; array: Entry[] };

const uses: Record<string, (state: State) => unknown> = {
  "a Map": ({ map }) => [Object.assign(map.get(5) ?? {}, { count: map.size }), map.set(-1, { count: 0 }).delete(6)],
  "the first entry of a Map": ({ map }) => map.values().next().value,
  "an object": ({ object }) => [Object.assign(object["k5"] ?? {}, { count: 1 }), (object["new"] = { count: 0 })],
  "an array": ({ array }) => [Object.assign(array[5] ?? {}, { count: 1 }), array.pop(), array.push({ count: 0 })],
  "the first element of an array": ({ array }) => array.shift(),
};

/** How often a command reaches into the state. Listing a collection counts once for each entry. */
function accesses(size: number, command: (state: State) => unknown, isDuringSnapshot = false): number {
  let count = 0;
  const counted = <Target extends object>(target: Target, weight: number): Target =>
    new Proxy(target, {
      getPrototypeOf: () => (count++, Object.getPrototypeOf(target)),
      ownKeys: () => ((count += weight), Reflect.ownKeys(target)),
      get(_target, key) {
        count += key === "forEach" || key === Symbol.iterator ? weight : 1;
        const value: unknown = Reflect.get(target, key);
        return typeof value === "function" && key !== "constructor" ? value.bind(target) : value;
      },
    });
  const entries = (): Entry[] => Array.from({ length: size }, () => counted({ count: 0 }, 1));
  const state: State = {
    map: counted(new Map(entries().entries()), size),
    object: counted(Object.fromEntries(entries().map((entry, id) => [`k${id}`, entry])), size),
    array: counted(entries(), size),
  };
  const kept = new MachineState(1, state);
  const code = defineMachine(import.meta, { name: "large", version: 1, initial: () => state, commands: { command } });
  const parts = kept.snapshot();
  // The snapshot has read the three collections, but not all of their entries.
  if (isDuringSnapshot) while (count < 6 * size + 100) parts.next();
  else parts.return?.();
  count = 0;
  new RunningMachine(code, kept, new LogTime()).command("command", undefined, new ByteWriter());
  return count;
}

describe.each(Object.entries(uses))("a command that uses %s", (_name, use) => {
  const throwing = (state: State): never => {
    use(state);
    throw new Error("refused");
  };

  test("touches as much of a large state as of a small one, also if it throws", () => {
    expect(accesses(10, use)).toBeGreaterThan(0);
    expect([accesses(1000, use), accesses(1000, throwing)]).toEqual([accesses(10, use), accesses(10, throwing)]);
  });

  test("does not copy a collection that a snapshot has read already", () => {
    expect(accesses(5000, use, true)).toBeLessThan(100);
  });
});
