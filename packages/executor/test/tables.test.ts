import { DuplicateKey, InvalidInput, RowNotFound } from "@synod/machines";
import { expect, test } from "vitest";
import { oneExecutor } from "./one-executor.ts";
import { shop } from "./shop.ts";

const order = (id: string, at: number, customer = "ada") => ({ id, customer, at, status: "new" });

test("a shop keeps its orders in tables, which the next executor reads", () => {
  const node = oneExecutor(shop);
  node.command("join", { id: "ada", email: "ada@example.org", name: "Ada" });
  node.command("place", [order("a", 3), order("b", 1), order("c", 2), order("d", 9, "bob")]);
  expect(node.command("pay", "c")).toEqual({ ...order("c", 2), status: "paid" });
  node.restart();
  expect(node.query("customer", "ada@example.org")).toMatchObject({ name: "Ada" });
  expect(node.query("unpaid")).toBe(3);
  const first = Object(node.query("history", { customer: "ada" }));
  expect(first.rows).toMatchObject([{ id: "a" }, { id: "c" }]);
  node.command("cancel", "c");
  expect(node.query("history", { customer: "ada", after: first.next })).toEqual({ rows: [order("b", 1)] });
  for (const after of [first.next, "", "not a cursor", `${first.next}A`, 7])
    expect(() => node.query("history", { customer: "bob", after })).toThrow(InvalidInput);
});

test("a refused row undoes its whole command", () => {
  const node = oneExecutor(shop);
  node.command("join", { id: "ada", email: "a@example.org", name: "Ada" });
  expect(() => node.command("join", { id: "bob", email: "a@example.org", name: "Bob" })).toThrow(
    expect.objectContaining({ name: "DuplicateKey", table: "customers", index: "byEmail" }),
  );
  expect(() => node.command("place", [order("a", 1), order("a", 2)])).toThrow(DuplicateKey);
  expect(() => node.command("place", [order("a", 1), { id: "b" }])).toThrow(InvalidInput);
  expect(() => node.command("pay", "a")).toThrow(RowNotFound);
  expect(node.query("unpaid")).toBe(0);
});
