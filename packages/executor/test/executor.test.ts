/** The clock, the turns and the bases of an executor. The tests of the client have what programs see. */
import { defineMachine } from "@synod/machines/internal";
import { expect, test } from "vitest";
import { journalSteps } from "./journal-steps.ts";
import { oneExecutor } from "./one-executor.ts";

const alarms = defineMachine(import.meta, {
  name: "alarms",
  version: 1,
  initial: () => ({ rung: 0, lastMs: 0 }),
  commands: {
    set: (_state, delayMs: number, { after }) => after(delayMs).ring(false),
    ring(state, isEndless: boolean, { after }) {
      state.rung += 1;
      if (isEndless) after(0).ring(true);
    },
    stamp: (state, _input, { now }) => (state.lastMs = now),
  },
  queries: { rung: ({ rung }) => rung, now: (_state, _input, { now }) => now },
});

test("the time does not go back with the clock, nor under a leader whose clock is behind", () => {
  const { command, query, setTime, clocks, restart } = oneExecutor(alarms);
  setTime(1000);
  command("stamp");
  clocks.wallMs = 900;
  expect([query("now"), command("stamp")]).toEqual([1000, 1000]);
  restart();
  expect([query("now"), command("stamp")]).toEqual([1000, 1000]);
});

test("while the time is ahead of the clock, it passes slowly, so timers run and the two meet again", () => {
  const { command, query, setTime, clocks } = oneExecutor(alarms);
  setTime(10_000);
  command("set", 300);
  const pass = (durationMs: number): unknown[] => {
    clocks.wallMs += durationMs;
    clocks.steadyMs += durationMs;
    return [query("now"), query("rung")];
  };
  clocks.wallMs -= 1000;
  expect([pass(396), pass(4), pass(4600)]).toEqual([
    [10_297, 0],
    [10_300, 1],
    [14_000, 1],
  ]);
});

test("an endless chain of timers lets calls run in between", () => {
  const { command, query } = oneExecutor(alarms);
  command("ring", true);
  expect(query("rung")).toBeLessThan(Number(query("rung")));
});

test("a name that every object has is no command or query", () => {
  const { command, query } = oneExecutor(alarms);
  expect(() => command("toString")).toThrow("has no command toString");
  expect(() => query("toString")).toThrow("has no query toString");
});

interface Row {
  text: string;
  friend?: Row;
}

const size = 1500;
const newRows = () => ({
  byKey: new Map<string, Row>(),
  named: {} as Record<string, Row>,
  list: [] as Row[],
  marked: new Set<Row>(),
});
type Rows = ReturnType<typeof newRows>;

/** Changes, shares, reorders and drops rows all over the state, so also those that a base has or has not written yet. */
function shuffle({ byKey, named, list, marked }: Rows, step: number): void {
  for (let number = 40 * step; number < 40 * (step + 1); number++) {
    const key = `k${(number * 7919) % size}`;
    const row = (number % 5 === 0 ? undefined : byKey.get(key)) ?? { text: "" };
    row.text = String(number).padEnd(2000, "x");
    row.friend = list[number % 97] ?? row;
    byKey.delete(key);
    byKey.set(key, row);
    delete named[`n${number % 53}`];
    named[`n${number % 59}`] = row;
    if (list.push(row) > 100) list.splice(number % 100, 1);
    if (!marked.delete(row)) marked.add(row);
  }
}

/** Lists the state in its order, with a number for each object, so that equal lists mean equal references. */
function outline({ byKey, named, list, marked }: Rows): string {
  const numbers = new Map<Row, number>();
  const numberOf = (row: Row): number => numbers.get(row) ?? numbers.set(row, numbers.size).size - 1;
  const places = [byKey, Object.entries(named), list.entries(), [...marked].entries()].map((entries) =>
    Array.from<readonly [unknown, Row], string>(entries, ([key, row]) => `${String(key)}=${numberOf(row)}`),
  );
  const rows = Array.from(numbers.keys(), ({ text, friend }) => [parseInt(text), friend && numberOf(friend)]);
  return JSON.stringify([places, rows]);
}

const rows = defineMachine(import.meta, {
  name: "rows",
  version: 1,
  initial: newRows,
  commands: { shuffle },
  queries: { outline },
});

test.each([
  { stop: "after a base", restartsWithin: false },
  { stop: "within a base, and after the next", restartsWithin: true },
])("a base is written while commands run, and a new executor has the same state $stop", ({ restartsWithin }) => {
  const { command, query, restart } = oneExecutor(rows);
  const steps = journalSteps();
  const model = newRows();
  let step = 0;
  const runUntil = (isOver: () => boolean): void => {
    for (steps.length = 0; !isOver(); step++) {
      command("shuffle", step);
      shuffle(model, step);
    }
  };
  const check = (): void => {
    restart();
    expect(query("outline")).toBe(outline(model));
  };
  runUntil(() => step >= size / 40 && steps.at(-1) === "endBase");
  if (restartsWithin) {
    runUntil(() => steps.includes("beginBase"));
    expect(steps).not.toContain("endBase");
    check();
  }
  runUntil(() => steps.includes("endBase"));
  // A new executor may begin its base before the first command.
  expect(steps.slice(steps.lastIndexOf("beginBase") + 1).join()).toMatch(/addPiece.*addWrites.*addPiece.*endBase/);
  check();
});

test("a part of the state that a query or a failed command has kept refuses writes, which would be lost", () => {
  let kept = { count: 0 };
  const { command, query } = oneExecutor(
    defineMachine(import.meta, {
      name: "keeper",
      version: 1,
      initial: () => ({ count: 0 }),
      commands: {
        count: () => (kept.count += 1),
        fail(state) {
          kept = state;
          throw new Error("failed");
        },
      },
      queries: { keep: (state) => (kept = state) },
    }),
  );
  query("keep");
  expect(() => command("count")).toThrow("belongs to a call that has ended");
  expect(() => command("fail")).toThrow("failed");
  expect(() => command("count")).toThrow("belongs to a call that has ended");
});
