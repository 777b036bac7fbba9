import { expect, test } from "vitest";
import { unsetValueOf } from "../src/unset-values.ts";

const unsetIn = (text) => unsetValueOf(text, true, [[{ lineNumber: 1, columnNumber: text.indexOf("define(") + 1 }]]);

test.each([
  "var m = define(() => fee), fee = 30;",
  "var m = define(() => price()); function price() { return fee; } const fee = 30;",
  "var commands = { pay: () => fee }; var m = define({ commands }); var fee = 30;",
  "var m = define(() => new fee()); class fee {}",
  "var fee = define(() => fee.name);",
  "let fee = 0; var m = define(() => fee); fee = 30;",
  "const fee = {}; var m = define(() => fee.eur); fee.eur = 30;",
  "const fee = new Map(); var m = define(() => fee.get(1)); fee.set(1, 30);",
  "const fee = {}; var m = define(() => fee.eur); Object.assign(fee, { eur: 30 });",
])("finds the value that the executor would lack in %s", (text) => expect(unsetIn(text)).toBe("fee"));

test.each([
  "var fee = 30, m = define(() => fee); console.log(fee === 30);",
  "var m = define((fee) => fee), fee = 30;",
  "var m = define(() => price()); function price() { return 30; }",
  "var m = define(() => cached()); var cache; function cached() { return (cache ??= 30); }",
  "setImmediate(() => define(() => fee)); var fee = 30;",
  'var m = define(() => z); import { z } from "zod";',
])("accepts %s", (text) => expect(unsetIn(text)).toBeUndefined());
