import fc from "fast-check";
import { expect, test } from "vitest";
import { EntrySet } from "../src/leases/entry-set.ts";

test("a set of entries behaves like one Set, also when it needs several", () => {
  const steps = fc.array(fc.tuple(fc.boolean(), fc.nat(12)), { size: "medium" });
  fc.assert(
    fc.property(steps, (all) => {
      const entries = new EntrySet(2);
      const model = new Set<number>();
      for (const [adds, entry] of all) {
        if (adds) for (const each of [entries, model]) each.add(entry);
        else expect(entries.delete(entry)).toBe(model.delete(entry));
        expect([[...entries].sort(), entries.size]).toEqual([[...model].sort(), model.size]);
      }
    }),
  );
});
