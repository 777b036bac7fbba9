/** Timers are rows, and those that earlier releases kept among the objects become rows. */
import { defineMachine, type CommandContext } from "@synod/machines";
import { QuotaExceeded } from "@synod/machines/internal";
import { MemoryRows } from "@synod/rows";
import { expect, test, vi } from "vitest";
import { Journal } from "../src/journal.ts";
import { Machine } from "../src/machine.ts";
import { Rows } from "../src/rows.ts";
import { storeEarlier } from "./earlier-machine.ts";
import { oneExecutor } from "./one-executor.ts";

type Context = CommandContext<{ ring: unknown }>;
type State = { rung: unknown[] };

const parts = {
  name: "bells",
  version: 1,
  initial: (): State => ({ rung: [] }),
  queries: { rung: ({ rung }: State) => rung },
};

const commands = {
  set: (_state: State, timers: [number, unknown][], { after }: Context) =>
    timers.map(([delayMs, input]) => after(delayMs).ring(input)),
  cancel: (_state: State, ids: number[], { cancel }: Context) => ids.forEach((id) => cancel(id)),
  fail(_state: State, ids: number[], { after, cancel }: Context) {
    for (const id of ids) cancel(id);
    after(0).ring("undone");
    throw new Error("undone");
  },
  ring: (state: State, input: unknown) => void state.rung.push(input),
};

const bells = defineMachine(import.meta, { ...parts, commands });
const numbers = (count: number) => Array.from({ length: count }, (_, index) => index + 1);

function newNode(quotaBytes = Infinity) {
  const store = new MemoryRows("memory");
  const node = oneExecutor(bells, [], { store, cacheBytes: 2000, quotaBytes });
  /** Takes turns until the store has all rows. */
  const storedRows = () => {
    node.setTime(node.clocks.wallMs);
    while (store.position.number < node.node.data.position.number) node.turn();
    const rows = new Rows(() => store);
    rows.begin("memory");
    return rows;
  };
  return { ...node, store, storedRows };
}

/** The timers have the ids from 1 on. The higher the id, the earlier the time, but two and two have the same. */
function withEarlierTimers(count: number) {
  const node = newNode();
  const timers = numbers(count).map((id) => [id, { at: (count - id) >> 1, command: "ring", input: id }] as const);
  storeEarlier(node.node, bells.name, 1, { rung: [] }, { last: count + 5, byId: new Map(timers) });
  const order = timers.toSorted(([, one], [, other]) => one.at - other.at).map(([id]) => id);
  return { node, order };
}

test.each([0, 2 ** 20 - 40, 5 * 2 ** 19])("an input of about %i bytes arrives whole, and leaves no row", (length) => {
  const node = newNode();
  const countRows = () => [...node.storedRows().scan("\x04", "\x05")].length;
  // One of the lengths near a mebibyte fills its row exactly.
  const inputs = numbers(length === 2 ** 20 - 40 ? 40 : 2).map((more) => "x".repeat(length + more));
  const check = defineMachine(import.meta, {
    ...parts,
    commands: {
      set: (_state, at: number, { after }: Context) => after(10).ring(inputs[at]),
      cancel: commands.cancel,
      ring: (state, input: unknown) => void state.rung.push(inputs.indexOf(String(input))),
    },
  });
  node.restart(check);
  for (const at of inputs.keys()) node.command("set", at);
  node.command("cancel", [1]);
  node.restart();
  node.setTime(10);
  expect([node.query("rung"), countRows()]).toEqual([[...inputs.keys()].slice(1), 0]);
});

test("a command that fails sets and cancels nothing, and what is no id cancels nothing", () => {
  const node = newNode();
  expect(node.command("set", [[10.5, "kept"]])).toEqual([1]);
  expect(() => node.command("fail", [1])).toThrow("undone");
  node.command("cancel", ["1", 1.5, -1, 0, 2, NaN, undefined, 1n]);
  expect([node.command("set", [[10.25, "next"]]), node.timers()]).toEqual([[2], 2]);
  node.setTime(10);
  expect(node.query("rung")).toEqual([]);
  node.setTime(11);
  expect([node.query("rung"), node.timers()]).toEqual([["next", "kept"], 0]);
});

test("a turn without a due timer reads nothing of the store", () => {
  const node = newNode();
  node.command(
    "set",
    numbers(100).map((id) => [1000 + id, id]),
  );
  node.storedRows();
  node.restart();
  node.turn();
  const view = node.store.view();
  const read = vi.fn();
  vi.spyOn(node.store, "view").mockReturnValue({ position: view.position, get: read, range: read, close() {} });
  node.setTime(1000);
  expect([node.turn().wakeInMs, read.mock.calls]).toEqual([1, []]);
});

test("timers count for the limit of rows, and take no memory", () => {
  const node = newNode(100_000);
  const set = () => node.command("set", [[10, "x".repeat(30_000)]]);
  for (const id of numbers(3)) expect(set()).toEqual([id]);
  expect(set).toThrow(QuotaExceeded);
  expect(set).toThrow("rowLimitBytes");
  expect(node.node.data.sizeBytes).toBeLessThan(1000);
  node.command("cancel", [1]);
  expect(set()).toEqual([4]);
});

test("the history of objects leaves the limit of rows to timers, also while it is replaced by a base", () => {
  const node = newNode(100_000);
  const rewrite = (state: State, id: number) => void (state.rung = [String(id).padEnd(50_000)]);
  node.restart(defineMachine(import.meta, { ...parts, commands: { ...commands, rewrite } }));
  for (const id of numbers(60)) {
    node.command("rewrite", id);
    if (id === 10) node.restart();
    expect(node.command("set", [[10, "x".repeat(90_000)]])).toEqual([id]);
    expect(() => node.command("set", [[10, "x".repeat(20_000)]])).toThrow(QuotaExceeded);
    node.command("cancel", [id]);
  }
});

test("the timers of a removed machine are deleted in the background, and a new one of that name has none", () => {
  const node = newNode();
  node.command(
    "set",
    numbers(3000).map((id) => [10, id]),
  );
  node.node.restart([]);
  node.turn([node.removal()]);
  expect(node.node.data.position.sizeBytes).toBeGreaterThan(100_000);
  node.restart();
  expect(node.command("set", [[5, "new"]])).toEqual([1]);
  node.setTime(10);
  expect([node.query("rung"), node.timers()]).toEqual([["new"], 0]);
  expect(node.storedRows().sizeBytes).toBeLessThan(1000);
});

test.each([0, 3, 4500])("%i earlier timers move into rows and run, although nobody calls the machine", (count) => {
  const { node, order } = withEarlierTimers(count);
  node.setTime(count);
  expect(node.timers()).toBe(0);
  const [journal] = Journal.all(node.storedRows());
  expect(journal?.readBase().length).toBeLessThan(100 + 10 * count);
  expect(journal && new Machine(journal).roots).toEqual([{ rung: order }]);
  expect(node.command("set", [[1, "new"]])).toEqual([count + 6]);
});

test("calls wait while earlier timers move, and each executor goes on where the last one has ended", () => {
  const { node, order } = withEarlierTimers(4500);
  const cancelled = [1, 4499, 4500];
  for (const isChosen of [true, false, true]) {
    expect(node.node.turn({ requests: [node.request("cancel", cancelled)], reads: [] }, isChosen).requests).toBe(0);
    node.restart();
  }
  node.command("cancel", cancelled);
  node.restart();
  expect([node.command("set", [[20_000, "new"]]), node.timers()]).toEqual([[4506], 4498]);
  node.restart(defineMachine(import.meta, { ...parts, version: 2, commands: {} }));
  node.query("rung");
  expect(node.notices).toEqual([expect.stringContaining("a timer waits for the command ring")]);
  node.restart(defineMachine(import.meta, { ...parts, version: 2, commands }));
  expect(node.query("rung")).toEqual([]);
  expect(node.node.data.sizeBytes).toBeLessThan(1000);
  node.setTime(30_000);
  expect(node.query("rung")).toEqual([...order.filter((id) => !cancelled.includes(id)), "new"]);
  expect([node.timers(), [...node.storedRows().scan("\x04", "\x05")].length]).toEqual([0, 0]);
});
