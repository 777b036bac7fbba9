import { expect, test } from "vitest";
import { isExhaustion } from "../src/machine.ts";

function thrownBy(work: () => unknown): unknown {
  try {
    return work();
  } catch (failure) {
    return failure;
  }
}

test("the engine's errors for stack and memory count as exhaustion, also as a cause", () => {
  const recurse = (): number => recurse() + 1;
  for (const cause of [thrownBy(recurse), thrownBy(() => new ArrayBuffer(2 ** 52))]) {
    expect([isExhaustion(cause), isExhaustion(new Error("failed", { cause }))]).toEqual([true, true]);
  }
});

test("a machine's own error does not, although it begins with such a text of its caller", () => {
  expect(isExhaustion(new RangeError("Out of memory is not in stock"))).toBe(false);
});
