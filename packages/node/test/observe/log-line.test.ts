import { expect, test } from "vitest";
import { formatNotice } from "@synod/node/internal";

const time = new Date("2031-05-06T07:08:09.012Z");
const notice = { node: 2, event: "disconnected", message: 'node 3 is disconnected: "reset"\n by peer' } as const;

test("a notice is formatted as a line of JSON for programs", () => {
  const line = formatNotice(notice, "json", time);
  expect(line).not.toContain("\n");
  expect(JSON.parse(line)).toEqual({ time: "2031-05-06T07:08:09.012Z", level: "warn", ...notice });
});

test("a notice is formatted as a line of text for people", () => {
  const line = '2031-05-06T07:08:09.012Z warn  node 3 is disconnected: "reset" by peer';
  expect(formatNotice(notice, "text", time)).toBe(line);
});

test("a line of text has no control characters", () => {
  expect(formatNotice({ ...notice, message: "a\x1b[31mb" }, "text", time)).toMatch(/ a\\x1b\[31mb$/);
});
