import { expect, test } from "vitest";
import { HeaderReader, HeaderWriter } from "../src/http2/headers.ts";

test("a repeated block of headers has the same meaning until the client adds a header", () => {
  const reader = new HeaderReader();
  const read = (...bytes: readonly number[]): readonly string[] =>
    reader.read(Buffer.from(bytes)).map(({ name, value }) => `${name} ${value}`);
  const remember = (value: string): readonly string[] => read(64, 1, 120, 1, value.charCodeAt(0));
  const newest = 128 + 62;
  expect(remember("1")).toEqual(["x 1"]);
  expect([read(newest), read(newest), read(newest)]).toEqual([["x 1"], ["x 1"], ["x 1"]]);
  expect([remember("2"), remember("2")]).toEqual([["x 2"], ["x 2"]]);
  expect([read(newest), read(newest + 2)]).toEqual([["x 2"], ["x 1"]]);
  // The client forgets all headers.
  expect(read(32)).toEqual([]);
  expect(() => read(newest + 2)).toThrow("no header has the number 64");
});

test("a client may not make the table of headers larger than announced", () => {
  expect(new HeaderReader().read(Buffer.of(63, 225, 31))).toEqual([]);
  expect(() => new HeaderReader().read(Buffer.of(63, 226, 31))).toThrow("larger than allowed");
});

test("repeated answers keep their meaning while the client's table grows, and after it has shrunk", () => {
  const writer = new HeaderWriter();
  const reader = new HeaderReader();
  const head = [{ name: "content-type", value: "application/grpc" }];
  const end = [{ name: "grpc-status", value: "0" }];
  const answers = [head, head, end, head, end];
  expect(answers.map((each) => reader.read(writer.write(each)))).toEqual(answers);
  writer.resize(0);
  expect(answers.map((each) => reader.read(writer.write(each)))).toEqual(answers);
});

test.for([126, 127, 128, 254, 255, 256])("an error text of %i bytes arrives", (length) => {
  const headers = [{ name: "grpc-message", value: "e".repeat(length) }];
  expect(new HeaderReader().read(new HeaderWriter().write(headers))).toEqual(headers);
});
