/**
 * Tests errors from a second copy of these modules. A state machine loads one if it runs in a thread from a bundle.
 */
import { DecodeError } from "@synod/wire";
import { expect, test } from "vitest";
import { LimitError } from "../src/limit-error.ts";
import { RefusalError, ReplyError } from "../src/machine.ts";
import { NotText } from "../src/utf8.ts";

/** Loads another copy of a module, by another URL. */
const copyOf = async <Module>(path: string): Promise<Module> => import(`${path}?copy`) as Promise<Module>;

const wire = await copyOf<typeof import("../../wire/src/decode-error.ts")>("../../wire/src/decode-error.ts");
const machine = await copyOf<typeof import("../src/machine.ts")>("../src/machine.ts");
const utf8 = await copyOf<typeof import("../src/utf8.ts")>("../src/utf8.ts");
const limit = await copyOf<typeof import("../src/limit-error.ts")>("../src/limit-error.ts");

test("errors of another copy are recognised by their names", () => {
  const kinds = [DecodeError, RefusalError, ReplyError, NotText, LimitError];
  const isOf = (failure: Error): readonly string[] =>
    kinds.filter((kind) => failure instanceof kind).map(({ name }) => name);
  expect(machine.RefusalError).not.toBe(RefusalError);
  expect(isOf(new wire.DecodeError("key", 0, "text"))).toEqual(["DecodeError"]);
  expect(isOf(new machine.RefusalError("no"))).toEqual(["DecodeError", "RefusalError"]);
  expect(isOf(new machine.ReplyError("no"))).toEqual(["ReplyError"]);
  expect(isOf(new utf8.NotText("key", 0, "text"))).toEqual(["DecodeError", "NotText"]);
  expect(isOf(new limit.LimitError("keyBytes", 1))).toEqual(["LimitError"]);
  expect(isOf(new Error("no"))).toEqual([]);
  expect(new DecodeError("key", 0, "text") instanceof class extends DecodeError {}).toBe(false);
});
