/** Tests how often an executor runs the query of its subscribers, and when it answers them. */
import { nothingKnown, defineMachine } from "@synod/machines/internal";
import { expect, test, vi, type Mock } from "vitest";
import { answersOf, oneExecutor } from "./one-executor.ts";

/** @param queryMs the time that each run of the query takes */
function newTallies(queryMs = 0) {
  const ran: Mock<() => void> = vi.fn(() => void (executor.clocks.steadyMs += queryMs));
  const executor = oneExecutor(
    defineMachine(import.meta, {
      name: "tallies",
      version: 1,
      initial: () => new Map<string, number>(),
      commands: {
        add: (state, [name, amount]: [string, number]) => void state.set(name, (state.get(name) ?? 0) + amount),
      },
      queries: {
        tally: (state, name: string) => (ran(), state.get(name) ?? 0),
        isLate: (_state, dueMs: number, { now }) => now >= dueMs,
      },
    }),
  );
  const { turn, read, request } = executor;
  const ask = (name: string, known = nothingKnown, sequence = 1, isRepeated = false) =>
    answersOf(turn([], [read("tally", name, known, sequence, isRepeated)]))[0];
  /** Returns the answers to the waiting reads. */
  const add = (name: string, amount = 1) =>
    answersOf(turn([request("add", [name, amount])])).map(({ answer }) => answer);
  return { ...executor, ran, ask, add };
}

test("equal subscriptions share one run of their query", () => {
  const { ask, add, ran } = newTallies();
  for (let sequence = 1; sequence <= 100; sequence++) ask("a", ask("a", nothingKnown, sequence)?.id, sequence);
  expect(add("a")).toEqual(Array.from({ length: 100 }, () => 1));
  expect(ran).toHaveBeenCalledTimes(2);
});

test("the repeated questions of a subscriber run no query until the machine changes", () => {
  const { ask, add, ran } = newTallies();
  const a = ask("a");
  const b = ask("b");
  const poll = () => [ask("a", a?.id, 1, true)?.answer, ask("b", b?.id, 2, true)?.answer];
  ran.mockClear();
  expect(poll()).toEqual([undefined, undefined]);
  expect(ran).not.toHaveBeenCalled();
  add("b");
  expect(poll()).toEqual([undefined, 1]);
  // Another subscriber of the same query still lacks the change.
  expect(poll()).toEqual([undefined, 1]);
});

test("a subscriber gets a change that came between its reads, also from the next executor", () => {
  const { ask, add, restart } = newTallies();
  const first = ask("a");
  add("a");
  const second = ask("a", first?.id);
  add("a");
  restart();
  expect([second?.answer, ask("a", second?.id)?.answer]).toEqual([1, 2]);
});

test("a change that leaves the answer as it is wakes nobody", () => {
  const { ask, add } = newTallies();
  expect(ask("a", ask("a")?.id)).toBeUndefined();
  expect([add("b"), add("a", 0), add("a")]).toEqual([[], [], [1]]);
});

test("a change runs only the queries that have read what it changes", () => {
  const { ask, add, ran } = newTallies();
  for (let sequence = 1; sequence <= 100; sequence++)
    ask(`${sequence}`, ask(`${sequence}`, nothingKnown, sequence)?.id, sequence);
  ran.mockClear();
  expect([add("other"), add("7")]).toEqual([[], [1]]);
  expect(ran).toHaveBeenCalledOnce();
});

test("a read whose subscriber has gone stops running", () => {
  const { ask, add, ran, setTime } = newTallies();
  ask("a", ask("a")?.id);
  setTime(60_000);
  ran.mockClear();
  add("a");
  expect(ran).not.toHaveBeenCalled();
});

test("slow subscriptions leave most of the time to commands, and still get the last change", () => {
  const { ask, add, ran, turn, clocks } = newTallies(15);
  ask("a", ask("a")?.id);
  add("a", 0);
  ran.mockClear();
  expect([add("b"), add("a"), ran.mock.calls]).toEqual([[], [], []]);
  expect(turn().wakeInMs).toBe(45);
  clocks.steadyMs += 45;
  expect(answersOf(turn())).toMatchObject([{ answer: 1 }]);
});

test("a subscription to a query that reads the time changes without a command", () => {
  const { turn, read, clocks } = newTallies();
  const [first] = answersOf(turn([], [read("isLate", 100, nothingKnown)]));
  const { answers, wakeInMs } = turn([], [read("isLate", 100, first?.id)]);
  expect([first?.answer, answers, wakeInMs]).toEqual([false, [], 250]);
  clocks.wallMs = clocks.steadyMs = wakeInMs;
  expect(answersOf(turn())).toMatchObject([{ answer: true }]);
});
