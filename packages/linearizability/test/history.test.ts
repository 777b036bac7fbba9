import { expect, test } from "vitest";
import { History } from "../src/history.ts";
import { checkHistory, HistoryError, keyValueModel, readHistory, writeHistory } from "../src/index.ts";

const events = [
  { process: 1, type: "invoke", f: "put", key: "k", value: "a", time: 0 },
  { process: 1, type: "ok", f: "put", key: "k", value: "ok", time: 1000 },
] as const;

test("a history is an event a line, and is read back as it was", () => {
  const text = writeHistory(events);
  expect(text.split("\n")[0]).toBe('{"process":1,"type":"invoke","f":"put","key":"k","value":"a","time":0}');
  expect(readHistory(text)).toEqual(events);
  expect(readHistory("")).toEqual([]);
  expect(readHistory(`\uFEFF${text.replaceAll("\n", "\r\n")}\r\n`)).toEqual(events);
});

test("an operation counts from its time, wherever its event is in the history, and an earlier answer is impossible", () => {
  for (const [earlierBy, outcome] of [
    [500, "linearizable"],
    [499, "violation"],
  ] as const) {
    let now = 0;
    const written = new History(() => now);
    const put = written.invoke(1, "put", "k", "a");
    now = 1000;
    put.ok("ok");
    now = 1500;
    const read = written.invoke(2, "get", "k", null, earlierBy);
    read.ok(null);
    expect(written.events.map(({ time }) => time).every((time, i, all) => time >= (all[i - 1] ?? 0))).toBe(true);
    expect(checkHistory(written.events, keyValueModel).outcome).toBe(outcome);
  }
});

const good = '{"process":1,"type":"invoke","f":"get","key":"k","time":0}';

test.each([
  ["{", "line 2: line: expected a JSON object (", "line"],
  ["", "line 2: line: expected a JSON object", "line"],
  ["[]", "line 2: line: expected a JSON object, got []", "line"],
  ['{"process":1.5}', "line 2: process: expected a safe integer, got 1.5", "process"],
  ['{"process":1,"key":"k","time":1}', "line 2: f: expected the name of an operation, got nothing", "f"],
  ['{"process":1,"f":"get","key":7,"time":1}', "line 2: key: expected a text, got 7", "key"],
  ['{"process":1,"f":"get","key":"k","time":"1"}', 'line 2: time: expected a number of microseconds, got "1"', "time"],
  [
    '{"process":1,"type":"done","f":"get","key":"k","time":1}',
    'line 2: type: expected invoke, ok, refused, fail, info, got "done"',
    "type",
  ],
])("a line that is wrong is refused by its number and field: %s", (line, message, field) => {
  const refused = refusalOf(() => readHistory(`${good}\n${line}\n${good}`));
  expect(refused.message).toContain(message);
  expect(refused).toMatchObject({ line: 2, field });
});

test("a value that is missing is null", () => {
  expect(readHistory(good)).toEqual([{ process: 1, type: "invoke", f: "get", key: "k", value: null, time: 0 }]);
});

const event = (process: number, type: string, f = "get", key = "k", time = 0, value: unknown = null): string =>
  JSON.stringify({ process, type, f, key, time, value });

test.each([
  ["two operations at once", [event(1, "invoke"), event(1, "invoke")], "process"],
  ["an end without a beginning", [event(1, "invoke"), event(2, "ok")], "type"],
  ["the end of something else", [event(1, "invoke"), event(1, "ok", "put")], "f"],
  ["the end of another key", [event(1, "invoke"), event(1, "ok", "get", "j")], "key"],
  ["time that goes back", [event(1, "invoke", "get", "k", 5), event(1, "ok", "get", "k", 4)], "time"],
  ["an operation that there is not", [event(1, "invoke", "get"), event(2, "invoke", "fly")], "f"],
  ["an operation without what it needs", [event(1, "invoke"), event(2, "invoke", "put")], "value"],
])("an invalid history is refused: %s", (_name, lines, field) => {
  const refused = refusalOf(() => checkHistory(readHistory(lines.join("\n")), keyValueModel));
  expect(refused).toMatchObject({ line: 2, field });
});

test("after an unknown end a client is another process", () => {
  const lines = [event(1, "invoke"), event(1, "info"), event(1, "invoke")];
  const refused = refusalOf(() => checkHistory(readHistory(lines.join("\n")), keyValueModel));
  expect(refused).toMatchObject({ line: 3, field: "process" });
});

function refusalOf(act: () => unknown): HistoryError {
  try {
    act();
  } catch (failure) {
    if (failure instanceof HistoryError) return failure;
    throw failure;
  }
  throw new Error("nothing was refused");
}

test("events in memory may begin before time 0, and need a known type", () => {
  const read = { process: 1, f: "get", key: "a", value: null };
  const historyOf = (type: string) =>
    JSON.parse(
      JSON.stringify([
        { ...read, type: "invoke", time: -2 },
        { ...read, type, time: -1 },
      ]),
    );
  expect(checkHistory(historyOf("ok"), keyValueModel)).toMatchObject({ outcome: "linearizable" });
  expect(refusalOf(() => checkHistory(historyOf("OK"), keyValueModel))).toMatchObject({ line: 2, field: "type" });
});
