import { Cluster } from "@synod/cluster";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { Auditor } from "../src/torture/auditor.ts";
import { Caller } from "../src/torture/caller.ts";
import { History, type Part } from "../src/torture/history.ts";
import { keyOf } from "../src/torture/load.ts";
import { Tally } from "../src/torture/tally.ts";
import { newFolder } from "../../../apps/synod/test/program.ts";

const never = new AbortController().signal;

/** A cluster with two clients. The first one records its operations on a key, and the other one does not. */
async function open() {
  const cluster = await Cluster.start({ nodes: 1, placement: "cluster" });
  onTestFinished(() => cluster.close());
  const ended: Part[] = [];
  const history = new History(join(newFolder(), "history.jsonl"), (part) => ended.push(part));
  const ground = { cluster, history, tally: new Tally() };
  const caller = new Caller({ ...ground, client: cluster.client() });
  const { part } = history;
  const key = keyOf(part, "a");
  await caller.ask(part, { f: "put", key, value: "kept" }, 60_000);
  history.endPart();
  expect(ended).toEqual([part]);
  return { auditor: new Auditor(ground), part, key, stranger: cluster.client() };
}

test("the answers of a correct cluster are linearizable", async () => {
  const { auditor, part } = await open();
  expect(await auditor.closePart(part, never)).toBeUndefined();
  expect(await auditor.readAll(never)).toBeUndefined();
});

test("a lost write is found when its part of the history is checked", async () => {
  const { auditor, part, key, stranger } = await open();
  await stranger.delete(key);
  expect(await auditor.closePart(part, never)).toMatch(/^key "1\/a": get -> null \(.*\) is impossible; .*"kept"/);
});

test("a write that is lost later is found at the end", async () => {
  const { auditor, part, key, stranger } = await open();
  expect(await auditor.closePart(part, never)).toBeUndefined();
  await stranger.delete(key);
  expect(await auditor.readAll(never)).toMatch(/^key "1\/a": a read returned "kept" .* now returns null$/);
});
