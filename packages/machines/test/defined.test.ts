/** The rules of docs/machines.md for time, timers and upgrades. */
import { expect, test } from "vitest";
import { defineMachine, type CommandContext } from "../src/index.ts";
import { oneReplica } from "./one-replica.ts";

type Context = CommandContext<"ring">;

const parts = {
  name: "alarms",
  initial: () => ({ rung: [] as string[] }),
  commands: {
    set: (_state: object, [delayMs, names]: [number, string[]], { after }: Context) =>
      names.map((name) => after(delayMs).ring(name)),
    setAndCancel: (_state: object, name: string, { after, cancel }: Context) => cancel(after(0).ring(name)),
    ring(state: { rung: string[] }, name: string, { after }: Context): void {
      state.rung.push(name);
      if (name === "again") after(0).ring(name);
    },
    draw: (_state: object, _input: undefined, { now, random }: Context) => ({ now, drawn: random() }),
  },
  queries: { rung: (state: { rung: string[] }) => state.rung },
};
const first = defineMachine(import.meta, { ...parts, version: 1 });
const migrate = ({ rung }: { rung: string[] }) => ({ rung: [...rung, "migrated"] });
const second = defineMachine(import.meta, { ...parts, version: 2, previous: first, migrate });
const third = defineMachine(import.meta, { ...parts, version: 3, previous: second, migrate });

test("a replica that starts from a snapshot has the same time, random numbers and timers", () => {
  const [kept, restarted] = [false, true].map((restarts) => {
    const { command, query, setTime, restart } = oneReplica(first);
    setTime(1000);
    command("set", [10, ["before"]]);
    if (restarts) restart();
    const answers = [command("draw"), command("set", [10, ["after"]])];
    setTime(1010);
    return { answers, rung: query("rung") };
  });
  expect(restarted).toEqual(kept);
  expect(kept?.rung).toEqual(["before", "after"]);
});

test("the time does not go back under a leader whose clock is behind", () => {
  const { command, setTime } = oneReplica(first);
  setTime(1000);
  setTime(900);
  expect(command("draw")).toMatchObject({ now: 1000 });
});

test("at most 5,000 timers run at once, and a timer that one of them sets waits for the next time", () => {
  const { command, query, setTime } = oneReplica(first);
  command("set", [0, ["again"]]);
  setTime(1);
  expect(query("rung")).toEqual(["again"]);
  command("set", [0, Array.from({ length: 5000 }, () => "burst")]);
  setTime(2);
  expect(query("rung")).toHaveLength(1 + 5000);
});

test("a command can cancel its own timer, a negative delay is none, and an endless one is refused", () => {
  const { command, query, setTime } = oneReplica(first);
  command("setAndCancel", "cancelled");
  command("set", [0, ["earlier"]]);
  command("set", [-5, ["later"]]);
  for (const delayMs of [NaN, Infinity]) expect(() => command("set", [delayMs, ["never"]])).toThrow(RangeError);
  setTime(0);
  expect(query("rung")).toEqual(["earlier", "later"]);
});

test("a name that every object has is no command or query", () => {
  const { command, query } = oneReplica(first);
  expect(() => command("toString")).toThrow("has no command toString");
  expect(() => query("toString")).toThrow("has no query toString");
});

test("an upgrade keeps the timers, and migrates once although it is proposed twice", () => {
  const { command, query, setTime, activate } = oneReplica(second);
  command("set", [10, ["kept"]]);
  activate(1, 2);
  expect(() => activate(1, 2)).toThrow("it is not due");
  setTime(10);
  expect(query("rung")).toEqual(["migrated", "kept"]);
});

test("an upgrade over two versions leaves out no migration", () => {
  const members = [{ machines: ["alarms 1", "alarms 2", "alarms 3"] }];
  expect(oneReplica(third).due(members)).toEqual(["version 2 of alarms"]);
});

test("a version is not proposed if its migration returns something that cannot be stored", () => {
  const withUrl = (old: { rung: string[] }) => ({ ...old, home: new URL("file:///") });
  const next = defineMachine(import.meta, { ...parts, version: 2, previous: first, migrate: withUrl });
  expect(oneReplica(next).due([{ machines: ["alarms 1", "alarms 2"] }])).toEqual([]);
});
