import { expect, test } from "vitest";
import { admit } from "../src/base/admission.ts";

test("a deadline from the environment counts as a number, because it is added to the time", () => {
  expect(admit({ deadlineMs: "5000" as never })).toBe(5000);
});
