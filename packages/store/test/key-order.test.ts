import fc from "fast-check";
import { expect, test, vi } from "vitest";
import { EntrySet } from "../src/leases/entry-set.ts";
import { inKeyOrder } from "../src/calls/key-order.ts";
import { KeyValueState } from "../src/memory/key-value-state.ts";

test("the keys of a lease come in order, whether they are few or many among the others", () => {
  const state = new KeyValueState();
  // Some keys are the beginning of others, and the order of the entries is not that of the keys.
  const keys = Array.from({ length: 3000 }, (_, index) => String((index * 7919) % 3000).replaceAll("0", "\0"));
  const entryOf = keys.map((key) => state.add(Buffer.from(key), 0, key.length, Buffer.alloc(0), 0, 0));
  const after = fc.option(fc.constantFrom(...keys), { nil: undefined });
  fc.assert(
    fc.property(fc.uniqueArray(fc.nat(2999), { maxLength: 400, size: "max" }), after, (chosen, after) => {
      const entries = new EntrySet();
      for (const index of chosen) entries.add(entryOf[index] ?? 0);
      const found = inKeyOrder(state, entries, after === undefined ? undefined : Buffer.from(after));
      const expected = chosen.map((index) => keys[index] ?? "").filter((key) => after === undefined || key > after);
      expect(Array.from(found, (entry) => Buffer.from(state.entries.key(entry)).toString())).toEqual(expected.sort());
    }),
  );
});

test("a later page of a large lease does not examine all its keys", () => {
  const state = new KeyValueState();
  const entries = new EntrySet();
  for (let number = 10_000; number < 20_000; number++)
    entries.add(state.add(Buffer.from(`${number}`), 0, 5, Buffer.alloc(0), 0, 0));
  const compareKey = vi.spyOn(state.entries, "compareKey");
  const { value: first = 0 } = inKeyOrder(state, entries, Buffer.from("15000")).next();
  expect(Buffer.from(state.entries.key(first)).toString()).toBe("15001");
  expect(compareKey.mock.calls.length).toBeLessThan(100);
});

test("the keys of a lease are complete if they lie together among many others", () => {
  const state = new KeyValueState();
  const all = Array.from({ length: 3000 }, (_, at) => state.add(Buffer.from(`${1000 + at}`), 0, 4, Buffer.of(), 0, 0));
  const entries = new EntrySet();
  for (const entry of all.slice(100, 140)) entries.add(entry);
  expect([...inKeyOrder(state, entries)]).toEqual(all.slice(100, 140));
});
