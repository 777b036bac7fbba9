import { ByteWriter } from "@synod/wire";
import fc from "fast-check";
import { expect, test } from "vitest";
import { writeText } from "../src/utf8.ts";

test("texts are written as UTF-8, whether ASCII comes first or not", () => {
  const part = fc.tuple(fc.constantFrom("a", "é", "漢", "😀"), fc.nat(200));
  const text = fc
    .array(part, { maxLength: 5 })
    .map((parts) => parts.map(([unit, count]) => unit.repeat(count)).join(""));
  fc.assert(
    fc.property(text, (written) => {
      const writer = new ByteWriter(8);
      writer.u8(1);
      writeText(writer, written);
      writer.u8(2);
      expect(Buffer.from(writer.view())).toEqual(Buffer.from(`\u0001${written}\u0002`));
    }),
  );
});
