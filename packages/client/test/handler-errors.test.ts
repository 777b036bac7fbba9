import { Data, Effect } from "effect";
import { expect, test } from "vitest";
import { textOf } from "../src/jobs/handlers.ts";

class Bounce extends Data.TaggedError("Bounce")<{ readonly code: number }> {}

test.each<[unknown, string]>([
  [new RangeError("no luck"), "RangeError: no luck"],
  [new TypeError("fetch failed", { cause: new Error("timeout") }), "TypeError: fetch failed; caused by Error: timeout"],
  [new Error("refused", { cause: "too many" }), "Error: refused; caused by too many"],
  [new Error("refused", { cause: { authorization: "secret" } }), "Error: refused"],
  [new Bounce({ code: 550 }), "Bounce: code 550"],
])("the text of a handler's error has its reason: %s", (error, text) => {
  expect(textOf(error)).toBe(text);
});

test("the text has the reason of a promise that Effect has wrapped", async () => {
  const failing = Effect.tryPromise(() => Promise.reject(new Error("smtp timeout")));
  expect(textOf(await Effect.runPromise(Effect.flip(failing)))).toMatch(/caused by Error: smtp timeout$/);
});

test("an error that is its own cause has a text", () => {
  const error = new Error("again");
  error.cause = error;
  expect(textOf(error)).toMatch(/^Error: again(; caused by Error: again)+$/);
});
