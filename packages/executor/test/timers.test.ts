/** The rules of docs/machines.md for time and timers. */
import { testCluster } from "@synod/client/testing";
import { defineMachine } from "@synod/machines";
import { InvalidInput } from "@synod/machines/internal";
import { expect, test } from "vitest";
import { z } from "zod";
import { allOf } from "../../client/test/all-of.ts";

const parts = {
  name: "alarms",
  version: 1,
  initial: () => ({ rung: [] as unknown[], isJammed: false }),
};

const alarms = defineMachine(import.meta, {
  ...parts,
  inputs: { ring: z.string().transform((name) => `${name}!`) },
  commands: {
    set: (_state, [delayMs, name]: [number, string], { after }) => after(delayMs).ring(name),
    setAndCancel: (_state, name: string, { after, cancel }) => cancel(after(0).ring(name)),
    setUrl: (_state, _input, { after }) => after(0).jam(new URL("file:///")),
    cancel: (_state, id: number, { cancel }) => cancel(id),
    jam: (state, isJammed: boolean) => void (state.isJammed = isJammed),
    ring(state, name, { queue }) {
      state.rung.push(name);
      queue("bells").add(name);
      if (state.isJammed) throw new RangeError("the bell is jammed");
    },
  },
  queries: { rung: ({ rung }) => rung, now: (_state, _input, { now }) => now },
});

const withoutRing = defineMachine(import.meta, { ...parts, commands: {}, queries: { rung: ({ rung }) => rung } });

function newCluster() {
  const cluster = testCluster({ machines: [alarms], now: 1000 });
  const failed = cluster.queue("synod/timers/alarms");
  return { cluster, client: cluster.clientOf(alarms), failed, letters: () => allOf(failed.deadLetters()) };
}

test("timers survive a restart, and run in the order of their times, or else of their setting", async () => {
  const { cluster, client } = newCluster();
  const ids = [await client.set([20, "last"]), await client.set([10, "first"]), await client.set([5, "cancelled"])];
  await cluster.restart();
  expect(ids).not.toContain(await client.set([10, "second"]));
  await client.cancel(ids[2] ?? 0);
  await cluster.advance(20);
  expect(await client.rung()).toEqual(["first!", "second!", "last!"]);
});

test("a command can cancel its own timer, a negative delay is none, and an endless one is refused", async () => {
  const { cluster, client } = newCluster();
  await Promise.all([client.setAndCancel("cancelled"), client.set([0, "earlier"]), client.set([-5, "later"])]);
  for (const delayMs of [NaN, Infinity]) await expect(client.set([delayMs, "never"])).rejects.toThrow(RangeError);
  await cluster.advance(0);
  expect(await client.rung()).toEqual(["earlier!", "later!"]);
});

test("the input of a timer is checked when it is set", async () => {
  const { cluster, client, letters } = newCluster();
  await expect(client.set([10, 5 as never])).rejects.toThrow(InvalidInput);
  await expect(client.setUrl()).rejects.toThrow(TypeError);
  await cluster.advance(10);
  expect([await client.rung(), await letters()]).toEqual([[], []]);
});

test("a query gets the present time without a command", async () => {
  const { cluster, client } = newCluster();
  expect(await client.now()).toBe(1000);
  await cluster.advance(234);
  expect(await client.now()).toBe(1234);
});

test("a timer that fails changes nothing, becomes a dead letter, and runs again when that is retried", async () => {
  const { cluster, client, failed, letters } = newCluster();
  const id = String(await client.set([10, "noon"]));
  await client.jam(true);
  await expect(cluster.advance(10)).rejects.toThrow("dead letter of the queue synod/timers/alarms");
  expect([await client.rung(), (await cluster.queue("bells").counts()).waiting]).toEqual([[], 0]);
  const data = { command: "ring", input: "noon" };
  expect(await letters()).toEqual([{ id, data, attempts: 1, error: expect.stringContaining("the bell is jammed") }]);

  await failed.retry(id);
  await expect(cluster.advance(0)).rejects.toThrow("the bell is jammed");
  const [again, ...others] = await letters();
  await client.jam(false);
  expect([await failed.retry(again?.id ?? ""), others]).toEqual([true, []]);
  await cluster.advance(0);
  expect([await client.rung(), await letters()]).toEqual([["noon!"], []]);
});

test("a timer whose command is gone becomes a dead letter, and runs when the command is back", async () => {
  const { cluster, client, failed, letters } = newCluster();
  const id = String(await client.set([10, "noon"]));
  await cluster.restart({ machines: [withoutRing] });
  await expect(cluster.advance(10)).rejects.toThrow("has no command ring");
  await cluster.restart({ machines: [alarms] });
  await failed.retry(id);
  await cluster.advance(0);
  expect([await client.rung(), await letters()]).toEqual([["noon!"], []]);
});

test("timers wait while the nodes lack their machine", async () => {
  const { cluster, client } = newCluster();
  await client.set([10, "noon"]);
  await cluster.restart({ machines: [] });
  await cluster.advance(5000);
  await cluster.restart({ machines: [alarms] });
  expect(await client.rung()).toEqual(["noon!"]);
});
