import { expect, test } from "vitest";
import { Histories } from "./kubernetes/histories.ts";
import type { ObjectEvent } from "./kubernetes/object-client.ts";

function event(type: ObjectEvent["type"], name: string, revision: number): ObjectEvent {
  const state = type === "ADDED" ? "created" : "updated";
  const metadata = { name, resourceVersion: String(revision), creationTimestamp: "", annotations: { state } };
  return { type, object: { metadata } };
}

function historiesOf(...events: readonly ObjectEvent[]): Histories {
  const histories = new Histories();
  for (const each of events) histories.add(each);
  return histories;
}

const added = event("ADDED", "a", 1);
const modified = event("MODIFIED", "a", 2);
const deleted = event("DELETED", "a", 3);
const acknowledged = historiesOf(added, modified, deleted);

test.each([
  ["leaves out", [added, deleted]],
  ["repeats", [added, modified, modified, deleted]],
  ["tells too early", [modified, added, deleted]],
  ["tells of another revision in", [event("ADDED", "a", 7), modified, deleted]],
  ["adds", [added, modified, deleted, event("ADDED", "b", 4)]],
])("a watch is refused that %s an event", (_, told) => {
  expect(historiesOf(added, modified, deleted).differenceTo(acknowledged)).toBeUndefined();
  expect(historiesOf(...told).differenceTo(acknowledged)).toMatch(/^1 objects, such as [ab]: /);
});

test("a list is refused that lacks an object, has an old one, or one that was deleted", () => {
  const held = historiesOf(added, modified, event("ADDED", "b", 4), event("ADDED", "c", 5), event("DELETED", "c", 6));
  const a = modified.object;
  const b = event("ADDED", "b", 4).object;
  expect(held.differenceFrom([a, b])).toBeUndefined();
  expect(held.differenceFrom([a])).toBe("1 objects are not listed, such as b");
  expect(held.differenceFrom([a], (name) => name === "b")).toBeUndefined();
  expect(held.differenceFrom([added.object, b])).toBe(
    "a is listed as created at 1, and was last MODIFIED updated at 2",
  );
  expect(held.differenceFrom([a, b, event("ADDED", "c", 5).object])).toBe(
    "c is listed as created at 5, and was last DELETED",
  );
});
