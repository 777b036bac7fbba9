import { withEarlierSnapshots } from "@synod/replica/internal";
import { ByteReader, ByteWriter } from "@synod/wire";
import { runInNewContext } from "node:vm";
import { expect, test } from "vitest";
import { jsonMachine, type StateMachine } from "../src/index.ts";

const newMachine = (apply: (state: { held?: unknown }) => unknown, held?: unknown) =>
  jsonMachine<{ held?: unknown }>({ name: "held/1", initial: () => ({ held }), apply });
const snapshotOf = (machine: StateMachine) => Buffer.concat([...machine.snapshot()]);

function run(machine: StateMachine) {
  const reply = new ByteWriter();
  machine.apply(new ByteReader(Buffer.from("null")), reply);
  return JSON.parse(Buffer.from(reply.view()).toString());
}

test.each<[string, unknown]>([
  ["bytes", [Buffer.of(1), Uint8Array.of(2)]],
  ["holes", Object.assign([], { 3: new Map([[-1n, new Date(5)]]) })],
  ["a further property of an array", Object.assign([1], { total: 1 })],
])("a snapshot keeps %s", (_, held) => {
  const restored = newMachine(() => null);
  const machine = newMachine(() => null, held);
  restored.restore(machine.snapshot());
  const textOf = (each: StateMachine) => withEarlierSnapshots(() => snapshotOf(each));
  expect(textOf(restored)).toEqual(textOf(machine));
});

test("an earlier snapshot is read, and has the same checksum for a replay, also through a wrapper", () => {
  const text = '["state/1",[0],["object","held",7]]';
  const earlier = Buffer.concat([Buffer.of(text.length, 0, 0, 0), Buffer.from(text)]);
  const machine = newMachine((state) => state.held);
  const wrapper = { ...machine, snapshot: () => machine.snapshot() };
  machine.restore([earlier]);
  expect(run(machine)).toBe(7);
  expect(withEarlierSnapshots(() => snapshotOf(wrapper))).toEqual(earlier);
  expect(snapshotOf(wrapper).includes("state/1")).toBe(false);
});

test.each<[string, unknown]>([
  ["Uint8Array", Uint8Array.of(1)],
  ["Object", runInNewContext("({})")],
])("a command that needs a copy refuses to store a foreign %s, as in earlier logs", (name, held) => {
  const machine = newMachine((state) => void Object.assign(state, structuredClone(state), { held }));
  expect(() => run(machine)).toThrow(`state.held is an object of its own kind (${name})`);
});

test("a Buffer that a command stores becomes a Uint8Array, as in earlier logs", () => {
  const machine = newMachine((state) => (state.held ??= Buffer.of(1)).constructor.name);
  expect([run(machine), run(machine)]).toEqual(["Buffer", "Uint8Array"]);
});
