import { expect, test } from "vitest";
import { TextChains } from "../src/text-chains.ts";

const append = (written: string) => ({ read: undefined, written, isAppended: true });
const read = (text: string) => ({ read: text, written: undefined, isAppended: false });

test("a text that can be divided in two ways proves no order", () => {
  const allowsOther = (...written: string[]) =>
    new TextChains([...written.map(append), read("abc")]).allow("a", "x", "ax");
  expect([allowsOther("a", "bc"), allowsOther("a", "bc", "b", "c")]).toEqual([false, true]);
});

test("long texts of many lengths are divided without trying each length at each place", () => {
  const texts = Array.from({ length: 500 }, (_, index) => `${index}`.padEnd(20_000 + index, "."));
  const chains = new TextChains([...texts.map(append), append("end"), ...texts.map((text) => read(`${text}end`))]);
  expect(texts.filter((text) => chains.allow(text, "x", `${text}x`))).toEqual([]);
});
