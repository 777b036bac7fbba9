/** What an executor does with the invocations that have ended its predecessors. */
import { defineMachine } from "@synod/machines/internal";
import { utf8 } from "@synod/replica/internal";
import { crc32c } from "@synod/wire";
import { expect, test } from "vitest";
import { readAsked } from "../src/queries.ts";
import { commandInvocation, invocationKind, type Abort, type Invocation } from "../src/turn.ts";
import { answersOf, oneExecutor } from "./one-executor.ts";

function start() {
  const runs: string[] = [];
  const executor = oneExecutor(
    defineMachine(import.meta, {
      name: "loops",
      version: 1,
      initial: () => ({}),
      commands: {
        run: (_state, name: string) => runs.push(name),
        set: (_state, name: string, { after }) => after(100).run(name),
        slow: (): void => void (executor.clocks.steadyMs += 9000),
      },
      queries: { ask: () => runs.push("ask") },
    }),
  );
  return { ...executor, runs };
}

const abortOf = (invocation: Invocation): Abort => ({
  invocation,
  reason: "time",
  detail: "it took long",
  frames: "    at a\n    at b",
});
const ofRequest = abortOf(commandInvocation(1, 1, 0));

test("an aborted query does not run again after a slow command in its turn", () => {
  const { turn, request, read, runs } = start();
  const asked = read("ask", undefined);
  const bytes = readAsked(asked)?.queries[0]?.bytes ?? new Uint8Array(0);
  const result = turn([request("slow")], [asked], [abortOf([invocationKind.query, crc32c(bytes), bytes.length])]);
  expect(runs).toEqual([]);
  expect(() => answersOf(result)).toThrow("ask of the machine loops was aborted");
});

test("a much later command whose invocation has the same numbers runs", () => {
  const { turn, request, command, setTime } = start();
  turn([request("run", "aborted")], [], [ofRequest]);
  setTime(60_000);
  expect(command("run", "later")).toBe(1);
});

test("an abort fails no other call of a session that has a high number, as after a restore", () => {
  const { turn, request, runs } = start();
  const session = 10 ** 14;
  turn([request("run", "aborted", { session, sequence: 1 })], [], [abortOf(commandInvocation(session, 1, 0))]);
  turn([request("run", "next", { session, sequence: 2 })]);
  expect(runs).toEqual(["next"]);
});

test("an abort is logged once, because its caller may have stopped waiting", () => {
  const { turn, request } = start();
  const notices = [[ofRequest], []].flatMap((aborts) => turn([request("run")], [], aborts).notices);
  expect(notices).toEqual(["run of the machine loops was aborted, and has changed nothing: it took long at a"]);
});

test("an aborted timer is buried before the next one runs, which may end the executor again", () => {
  const { turn, command, clocks, timers, runs } = start();
  for (const name of ["first", "second"]) command("set", name);
  clocks.wallMs = 100;
  const { wakeInMs } = turn([], [], [abortOf([invocationKind.timer, crc32c(utf8("loops")), 1])]);
  expect([runs, timers(), wakeInMs]).toEqual([[], 1, 0]);
});
