import { expect, test } from "vitest";
import { faultOfBooks, type Books } from "../src/torture/tables/books.ts";

const a = { name: "a", from: 1, to: 0, cents: 5 };
const b = { name: "b", from: 0, to: 1, cents: 2 };
const unanswered = { name: "c", from: 0, to: 1, cents: 9 };
const known = {
  sent: new Map([a, b, unanswered].map((each) => [each.name, each])),
  certain: new Set(["a", "b"]),
  ballastRows: 64,
};
const first = { ...a, number: 1 };
const second = { ...b, number: 2 };
const rich = { id: 0, cents: 3 };
const poor = { id: 1, cents: -3 };
const counts = { accounts: 2, ledger: 2, byPayer: [1, 1, ...Array.from({ length: 48 }, () => 0)], ballast: 64 };
const right = {
  accounts: [rich, poor],
  byCents: [poor, rich],
  ledger: [first, second],
  byPayer: [second, first],
  counts,
};

test("right books pass, also without a transfer that had no answer", () => {
  expect(faultOfBooks(right, known)).toBeUndefined();
});

test.each<[string, Partial<Books>]>([
  ["the transfer b is missing", { ledger: [first] }],
  ["the transfer a is in the ledger twice", { ledger: [first, second, { ...a, number: 3 }] }],
  ["has entry 2 after entry 0", { ledger: [second] }],
  ["no client has sent", { ledger: [first, { ...second, cents: 3 }] }],
  ["the table of accounts has", { accounts: [rich, { id: 1, cents: -5 }] }],
  ["the index of accounts has", { byCents: [poor, rich, rich] }],
  ["the index of the ledger has nothing", { byPayer: [second] }],
  ["the list of counts has", { counts: { ...counts, ballast: 63 } }],
])("wrong books are found: %s", (fault, change) => {
  expect(faultOfBooks({ ...right, ...change }, known)).toContain(fault);
});
