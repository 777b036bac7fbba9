import { expect, test } from "vitest";
import { admit, afterEarlierSteps } from "../src/options/admission.ts";
import { Timeout } from "../src/errors/errors.ts";

test("a deadline from the environment counts as a number, because it is added to the time", () => {
  expect(admit({ deadlineMs: "5000" as never })).toBe(5000);
});

test("if a read times out after earlier steps of its call, the error says that these may have taken effect", () => {
  const failure = afterEarlierSteps(new Timeout({ afterMs: 5, reason: "no answer to a read" }));
  expect(failure).toMatchObject({
    _tag: "Timeout",
    afterMs: 5,
    message: expect.stringMatching(/read; .*taken effect/),
  });
});
