/**
 * Plain messages that are delivered correctly, and some that are not.
 */
import { noOp, type Value } from "@synod/protocol/internal";
import { encodeMessages, type Delivered, type Publish } from "@synod/protocol/internal/derecho";
import { expect, test } from "vitest";
import { PlainMessagesChecker } from "../../src/check/plain-messages.ts";
import { newReports, value } from "./reports.ts";

const plain = (text: string): Value => (text === "" ? noOp : encodeMessages([value(text)]));
const publish = (sequence: number, text: string): Publish => ({ kind: "Publish", sequence, value: plain(text) });

type Told = Omit<Delivered, "kind" | "view" | "members"> & { readonly view?: number };

/** Member 1 accepts a, b and c from client 1, which gets the confirmation of a. Then these messages are delivered. */
function judge(delivered: readonly string[], ...told: readonly Told[]): readonly string[] {
  const values = delivered.map(plain);
  const { reports, report } = newReports();
  const checker = new PlainMessagesChecker(
    { chosenThrough: values.length, valueIn: (slot) => values[slot - 1] },
    report,
  );
  for (const [sequence, text] of ["a", "b", "c"].entries()) {
    checker.asks(1, publish(sequence, text));
    checker.takes("member 1", publish(sequence, text));
  }
  checker.tellsHeld(1, 0);
  for (const each of told) checker.tells("member 2", { kind: "Delivered", view: 0, members: [], ...each });
  checker.finish();
  return reports.map((each) => each.message);
}

test("messages may be delivered once, in the order of their acceptance, or not at all", () => {
  const values = [{ value: plain("a") }];
  expect(judge(["a", "", "b", "c"], { asked: 1, from: 1, next: 3, values })).toEqual([]);
  expect(judge(["", "a", "c"])).toEqual([]);
});

test.each([
  ["twice", ["a", "a"], "slot 2 has a plain message which slot 1 had"],
  ["without a sender", ["a", "d"], "slot 2 has a plain message which no member took"],
  ["out of order", ["a", "c", "b"], "slot 3 has a plain message that member 1 took before an earlier one"],
  [
    "that was confirmed and is not delivered",
    ["b"],
    "client 1 learned that all members hold its message 0, but no member delivers it",
  ],
])("the checker finds a message %s", (_fault, delivered, message) => {
  expect(judge(delivered)).toEqual([message]);
});

test("the checker finds members that report different views for a slot", () => {
  const told = { asked: 1, from: 1, next: 2, values: [{ value: plain("a") }] };
  expect(judge(["a"], told, { ...told, view: 1 }, { ...told, view: 1 })).toEqual([]);
  expect(judge(["a"], { ...told, view: 1 }, { ...told, view: 2 })).toHaveLength(1);
});

test.each([
  ["too few messages", []],
  ["another message", [{ value: plain("b") }]],
])("the checker finds a client that gets %s", (_fault, values) => {
  expect(judge(["a"], { asked: 1, from: 1, next: 2, values })).toHaveLength(1);
});
