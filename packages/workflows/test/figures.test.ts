import { encodeRule, schedules } from "@synod/jobs/internal";
import { defineMachine } from "@synod/machines/internal";
import { expect, test } from "vitest";
import { oneExecutor } from "../../executor/test/one-executor.ts";
import { builtInMachines } from "../src/built-in.ts";

function start() {
  const executor = oneExecutor(
    defineMachine(import.meta, {
      name: "shop",
      version: 1,
      initial: () => ({}),
      commands: {
        add: (_state, names: readonly string[], { queue }) => names.forEach((name) => queue(name).add(1)),
        start: (_state, names: readonly string[], { workflow }) => names.forEach((name) => workflow(name).start(1)),
        limit(_state, names: readonly string[], { queue }) {
          for (const key of names) for (const _ of "abc") queue("jobs").add(1, { concurrency: { key, max: 1 } });
          for (const _ of "ab") queue("jobs").add(1, { key: "ada@example.com" });
        },
        failLater: (_state, _input, { after }) => after(10).fail(),
        fail: (): void => JSON.parse("{"),
        slow: (): void => void (executor.clocks.steadyMs += 7),
      },
    }),
    builtInMachines,
  );
  return executor;
}

const names = Array.from({ length: 150 }, (_, index) => `n${index}`);

test("the first 100 limits that something waits for have names, but never the key of a job", () => {
  const { command, setTime, takeFigures } = start();
  command("limit", names);
  setTime(1000);
  const { limiters = [] } = takeFigures() ?? {};
  expect(limiters).toHaveLength(101);
  expect(limiters[0]).toEqual({ kind: "concurrency", key: "n0", waiting: 2 });
  expect(limiters.at(-1)).toEqual({ kind: "", key: "", waiting: 50 * 2 + 1 });
});

test("beyond 100 queues, those in trouble keep their names, and the others are added up", () => {
  const { command, setTime, takeFigures } = start();
  command("add", names);
  command("failLater");
  setTime(1000);
  const { queues = [] } = takeFigures() ?? {};
  expect(queues).toHaveLength(101);
  expect(queues[0]).toMatchObject({ name: "synod/timers/shop", dead: 1 });
  expect(queues.at(-1)).toEqual({
    name: "",
    waiting: 51,
    delayed: 0,
    active: 0,
    dead: 0,
    retrying: 0,
    unserved: 0,
    oldestWaitingMs: 1000,
  });
});

test("beyond 100 workflows, the runs of the others are added up", () => {
  const { command, takeFigures } = start();
  command("start", names);
  const { workflows = [] } = takeFigures() ?? {};
  expect([workflows.length, workflows.at(-1)]).toMatchObject([101, { name: "", counts: { running: 50 } }]);
});

test("names that are the same in UTF-8 get no figures of their own", () => {
  const { command, takeFigures } = start();
  command("add", ["\uD800", "\uD801"]);
  expect(takeFigures()?.queues).toMatchObject([{ name: "", waiting: 2 }]);
});

test("the time of each call is counted once", () => {
  const { command, takeFigures } = start();
  const callMs = () => takeFigures()?.machines.find(({ name }) => name === "shop")?.callMs;
  command("slow");
  command("slow");
  expect([callMs(), callMs()]).toEqual([14, 0]);
});

test("of the schedules that no instance serves, the figures name a few, beginning with the longest wait", () => {
  const { command, setTime, takeFigures } = oneExecutor(schedules, builtInMachines);
  const define = (name: string, everyMs: number, workflow?: string) =>
    command("define", { name, rule: encodeRule({ everyMs }), workflow });
  define("later", 9000);
  define("report", 2000);
  define("yearly", 9000, "audit");
  for (const name of names) define(name, 1000, "billing");
  expect(takeFigures()?.unservedSchedules).toEqual([]);
  setTime(1000);
  setTime(5000);
  const { unservedSchedules: found = [] } = takeFigures() ?? {};
  expect(found).toHaveLength(11);
  expect(found[0]).toEqual({ name: "n0", workflow: "billing", oldestWaitingMs: 4000 });
  expect(found.at(-1)).toEqual({ name: "report", workflow: undefined, oldestWaitingMs: 3000 });
});
