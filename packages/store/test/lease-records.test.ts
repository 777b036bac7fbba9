import fc from "fast-check";
import { expect, test } from "vitest";
import { LeaseRecords } from "../src/leases/lease-records.ts";

const maxId = 2n ** 64n - 1n;

test("the records are in the order of their ids, and a copy does not change", () => {
  const id = fc.oneof(fc.bigInt(1n, 30n), fc.constantFrom(2n ** 32n, 2n ** 63n, maxId - 1n, maxId));
  fc.assert(
    fc.property(fc.array(fc.tuple(fc.boolean(), id, fc.nat(9)), { maxLength: 120, size: "max" }), (steps) => {
      const records = new LeaseRecords(4);
      const model = new Map<bigint, bigint[]>();
      const ids = () => [...BigUint64Array.from(model.keys()).sort()];
      for (const [index, [isSet, id, max]] of steps.entries()) {
        const copy = records.copy();
        const expected = ids().flatMap((each) => model.get(each) ?? []);
        if (isSet) {
          records.set(id, max, 2 ** 40 + index);
          model.set(id, [id, BigInt(max), BigInt(2 ** 40 + index)]);
        } else {
          records.delete(id);
          model.delete(id);
        }
        expect(copy.flatMap(({ buffer }) => [...new BigUint64Array(buffer)]).join()).toBe(expected.join());
        const visited: bigint[] = [];
        const later = ids().filter((each) => each > id);
        expect(records.visit(id, max, (each) => visited.push(each))).toBe(Math.min(max, later.length));
        expect(visited).toEqual(later.slice(0, max));
      }
    }),
    { numRuns: 50 },
  );
});

test.each(["oldest", "newest"])("a few leases that remain share a block, if the %s end first", (first) => {
  const records = new LeaseRecords();
  const ids = Array.from({ length: 3000 }, (_, index) => BigInt(index + 1));
  for (const id of ids) records.set(id, 1, 1);
  for (const id of first === "oldest" ? ids : ids.toReversed()) if (id % 100n !== 0n) records.delete(id);
  expect(records.copy()).toHaveLength(1);
});
