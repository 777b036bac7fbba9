import { Data, Effect } from "effect";
import { expect, test } from "vitest";
import { textOf } from "../src/error-text.ts";

class Bounce extends Data.TaggedError("Bounce")<{ readonly code: number }> {}

test.each<[unknown, string]>([
  [new RangeError("no luck"), "RangeError: no luck"],
  [new TypeError("fetch failed", { cause: new Error("timeout") }), "TypeError: fetch failed; caused by Error: timeout"],
  [new Error("refused", { cause: "too many" }), "Error: refused; caused by too many"],
  [new Error("refused", { cause: { authorization: "secret" } }), "Error: refused"],
  [
    new Error("refused", { cause: { code: "E1", message: "busy", login: "ada:x" } }),
    'Error: refused; caused by busy (code "E1")',
  ],
  [Object.assign(new Error("no"), { status: 402, password: "x", request: { body: "x" } }), "Error: no (status 402)"],
  [Object.assign(new Error("no"), { input: "pg://ada:x@db/a" }), 'Error: no (input "pg://db/a")'],
  [new AggregateError([new Error("a"), "b", 3, 4], "all"), "AggregateError: all [Error: a; b; 3; 1 more]"],
  [{ code: "23505", message: "duplicate key" }, 'duplicate key (code "23505")'],
  [{}, "an object without a message"],
  [undefined, "undefined"],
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
