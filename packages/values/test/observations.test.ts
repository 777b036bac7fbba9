/** Tests that the observations of a query end with each change that alters its answer. */
import { expect, test } from "vitest";
import { Change } from "../src/change.ts";
import { Observations } from "../src/observations.ts";
import { bytesOf, run } from "./changes.ts";

function newState() {
  const member = { n: 1 };
  const record: Record<string, number | undefined> = { a: 1, b: 2 };
  const map = new Map<unknown, { n: number } | undefined>([
    ["a", { n: 1 }],
    [member, { n: 2 }],
  ]);
  const large = Array.from({ length: 1000 }, () => 0);
  const set = new Set<unknown>(["a", member]);
  return { member, record, map, set, list: [{ n: 1 }], large, date: new Date(1), bytes: Uint8Array.of(1), other: 0 };
}

type Use = (state: ReturnType<typeof newState>) => unknown;

const queries: readonly Use[] = [
  ({ record }) => [record["a"], record["c"]],
  ({ record }) => "c" in record,
  ({ record }) => Object.keys(record),
  ({ map }) => map.get("a")?.n,
  ({ map }) => map.has("c"),
  ({ map }) => map.size,
  ({ map, member }) => map.get(member),
  ({ map }) => [...map.keys()],
  ({ set }) => set.has("c"),
  ({ set, member }) => set.has(member),
  ({ set }) => set,
  ({ list }) => list.length,
  ({ list }) => list[0]?.n,
  ({ large }) => large[500],
  ({ date }) => date,
  ({ bytes }) => bytes[0],
];

const commands: readonly Use[] = [
  ({ record }) => (record["a"] = 2),
  ({ record }) => (record["c"] = undefined),
  ({ record }) => delete record["a"] && (record["a"] = 1),
  (state) => (state.record = {}),
  (state) => (state.member = { n: 1 }),
  ({ member }) => (member.n += 1),
  ({ map }) => Object.assign(map.get("a") ?? {}, { n: 5 }),
  ({ map }) => map.set("c", undefined),
  ({ map, member }) => map.delete(member),
  ({ map }) => map.clear(),
  ({ set }) => set.add("c"),
  ({ set, member }) => set.delete(member),
  ({ list }) => list.push({ n: 2 }),
  ({ list }) => list.splice(0, 1, { n: 2 }),
  ({ large }) => (large[500] = 1),
  ({ date }) => date.setTime(2),
  ({ bytes }) => bytes.fill(2),
];

function outcomeOf(query: Use, command: Use) {
  const state = newState();
  const observations = new Observations();
  const before = bytesOf(query(new Change([state], observations).root(0) as typeof state));
  run(state, command);
  return { isSame: String(before) === String(bytesOf(query(state))), stillHold: observations.stillHold };
}

test.each(queries)("%s is asked again whenever its answer changes", (query) => {
  const changed = commands.map((command) => outcomeOf(query, command)).filter(({ isSame }) => !isSame);
  expect(new Set(changed.map(({ stillHold }) => stillHold))).toEqual(new Set([false]));
});

test("after a change elsewhere, only a query that has read much is asked again", () => {
  const asked = queries.filter((query) => !outcomeOf(query, (state) => (state.other += 1)).stillHold);
  expect(asked.map(String)).toEqual([expect.stringContaining("large")]);
});
