import { expect, test } from "vitest";
import { Blocks } from "../src/journal/blocks.ts";

test("equal bytes have equal parts, however they were appended, so a restored replica has the snapshot of the others", () => {
  const inSteps = new Blocks();
  for (let count = 0; count < 300; count++) inSteps.append(new Uint8Array(1000));
  const sizesOf = ({ parts }: Blocks): number[] => parts.map(({ length }) => length);
  expect(sizesOf(new Blocks().append(new Uint8Array(300_000)))).toEqual(sizesOf(inSteps));
});
