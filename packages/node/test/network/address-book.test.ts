import { expect, test, vi } from "vitest";
import { AddressBook } from "../../src/network/address-book.ts";

const from = (first: number, last: number) => Array.from({ length: last - first + 1 }, (_, index) => first + index);
const addressesOf = (nodes: readonly number[]) => Object.fromEntries(nodes.map((node) => [node, `host${node}:4400`]));

test("the book keeps the configured nodes, the members, joining nodes, and the last 16 that have left", () => {
  const changed = vi.fn();
  const book = new AddressBook(addressesOf([1]), changed);
  book.addHints({ ...addressesOf(from(2, 101)), 3: "host100:4400" });
  const unused = book.setMembers([5, 99, 100]).map(({ host }) => host);
  expect(book.numbers).toEqual([1, 5, ...from(83, 101)]);
  expect(unused).toEqual([2, 4, ...from(6, 82)].map((node) => `host${node}`));

  // Another node still knows them all.
  changed.mockClear();
  book.addHints(addressesOf(from(1, 101)));
  expect(changed).not.toHaveBeenCalled();
});

test("a new node takes only the last addresses of a long history", () => {
  const book = new AddressBook({});
  book.setMembers([2000]);
  book.addHints(addressesOf(from(1, 2000)));
  expect(book.numbers).toEqual(from(1984, 2000));
});
