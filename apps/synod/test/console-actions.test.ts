import { FinalError } from "@synod/client";
import { testCluster } from "@synod/client/testing";
import { expect, test, vi } from "vitest";
import { actionsOf } from "../src/console/actions.ts";
import { Asked } from "../src/console/request.ts";
import { runView } from "../src/console/run.ts";
import { Selections } from "../src/console/selections.ts";

const asking = (fields: object) => new Asked(Object.entries(fields), {});
const ada = { workflow: "flow", id: "ada" };

function newConsole() {
  const cluster = testCluster();
  const selections = new Selections(cluster);
  return {
    ...{ cluster, actions: actionsOf(cluster, selections) },
    shown: async () => (await runView(cluster, asking(ada))).run,
    ended: (selection: string) =>
      vi.waitUntil(() => {
        const progress = selections.progress(asking({ selection }));
        return progress.state !== "running" && progress;
      }),
    [Symbol.asyncDispose]: () => cluster.close(),
  };
}

test("a signal goes only to the wait that its dialog has shown", async () => {
  await using opened = newConsole();
  const { cluster, actions, shown } = opened;
  const flow = cluster.workflow("flow", async (run) => [await run.waitFor(["go", "stop"]), await run.waitFor("go")]);
  await flow.start(undefined, { id: "ada" });
  await cluster.advance(1000);
  const { awaited = [] } = (await shown()) ?? {};
  expect(awaited.map(({ name }) => name)).toEqual(["go", "stop"]);
  const asked = asking({ ...ada, name: "go", since: String(awaited[0]?.since), value: "true" });
  for (const isDone of [true, false]) {
    expect(await actions["signal-run"](asked)).toEqual({ isDone });
    await cluster.advance(1000);
  }
  expect(await shown()).toMatchObject({ state: "waiting", awaited: [{ name: "go" }], inbox: { count: 0 } });
});

test("a dialog does not act on a later run with the same id", async () => {
  await using opened = newConsole();
  const { cluster, actions, shown } = opened;
  const flow = cluster.workflow("flow");
  await flow.start(undefined, { id: "ada" });
  const asked = asking({ ...ada, startedAt: String((await shown())?.startedAt) });
  for (const action of ["force-cancel-run", "remove-run"] as const)
    expect(await actions[action](asked)).toEqual({ isDone: true });
  await cluster.advance(1000);
  await flow.start(undefined, { id: "ada" });
  expect(await actions["force-cancel-run"](asked)).toEqual({ isDone: false });
});

test("a run says why a retry would be refused", async () => {
  await using opened = newConsole();
  const { cluster, shown } = opened;
  const fail = () => Promise.reject(new FinalError("declined"));
  const flow = cluster.workflow("flow", (run) => run.step("charge", fail).finally(() => run.step("undo", () => {})), {
    onError: () => {},
  });
  await expect((await flow.start(undefined, { id: "ada" })).result()).rejects.toThrow("declined");
  expect((await shown())?.retryRefusal).toContain("further steps after charge failed");
});

test("an action on all takes exactly those that were counted, once", async () => {
  await using opened = newConsole();
  const { cluster, actions, ended } = opened;
  const flow = cluster.workflow("flow");
  const start = (id: string, tenant: string) => flow.start(undefined, { id, tags: { tenant } });
  await Promise.all([start("a", "acme"), start("b", "acme"), start("other", "apex")]);
  const { selection, count } = await actions.select(asking({ workflow: "flow", tags: '{"tenant":"acme"}' }));
  await Promise.all([start("later", "acme"), flow.cancel("b", { force: true })]);
  expect(await actions.apply(asking({ selection, action: "force-cancel" }))).toEqual({ isDone: true });
  expect(await actions.apply(asking({ selection, action: "remove" }))).toEqual({ isDone: false });
  expect([count, await ended(selection)]).toMatchObject([2, { state: "completed", done: 1, skipped: 1 }]);
  expect(await flow.counts()).toMatchObject({ running: 2, cancelled: 2 });
});

test("an action on all can be stopped, and says exactly how far it came", async () => {
  await using opened = newConsole();
  const { cluster, actions, ended } = opened;
  const queue = cluster.queue("mails");
  await Promise.all(Array.from({ length: 250 }, (_, index) => queue.add(index)));
  const select = () => actions.select(asking({ queue: "mails", state: "waiting" }));
  const { selection } = await select();
  await Promise.all([actions.apply(asking({ selection, action: "remove" })), actions.stop(asking({ selection }))]);
  const { state, done } = await ended(selection);
  expect([state, done + (await queue.counts()).waiting]).toEqual(["stopped", 250]);
  for (let count = 0; count < 16; count++) await select();
  await expect(actions.stop(asking({ selection }))).rejects.toThrow("has forgotten this selection");
});
