import { expect, test } from "vitest";
import { describeError, errorFrom } from "../src/error-description.ts";
import { InvalidInput } from "../src/standard-schema.ts";

test("an InvalidInput of another copy of the package reaches the caller with its class", async () => {
  const other = await import(new URL("../src/standard-schema.ts?copy", import.meta.url).href);
  expect(other.InvalidInput).not.toBe(InvalidInput);
  const issues = [{ path: "amount", message: "is negative" }];
  const arrived = errorFrom(describeError(new other.InvalidInput("pay", issues), {}, 10_000), {});
  expect(arrived).toBeInstanceOf(InvalidInput);
  expect(arrived).toMatchObject({ message: "the input of pay is invalid: amount: is negative", issues });
});

test("another error with that name is no InvalidInput", () => {
  const thrown = Object.assign(new Error("no"), { name: "InvalidInput", _tag: "InvalidInput" });
  expect(errorFrom(describeError(thrown, {}, 10_000), {})).not.toBeInstanceOf(InvalidInput);
});
