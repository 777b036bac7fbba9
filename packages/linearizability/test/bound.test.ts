import { expect, test } from "vitest";
import { checkHistory } from "../src/check.ts";
import { keyValueModel, type Stored } from "../src/key-value-model.ts";
import type { HistoryEvent } from "../src/history.ts";
import type { Model } from "../src/model.ts";
import { historyOf } from "./written.ts";

/** Many clients that never get an answer, and then one that reads. */
function unsureThenRead(asked: readonly string[], ...read: readonly string[]): readonly HistoryEvent[] {
  const unsure = asked.flatMap((each, index) => [`${index} invoke ${each}`, `${index} info ${each}`]);
  return historyOf(...unsure, ...read);
}

const tokens = (count: number): readonly string[] => Array.from({ length: count }, (_, index) => `"${1000 + index};"`);

const { mayLeadTo: _mayLeadTo, madeFor: _madeFor, ...withoutAid } = keyValueModel;
const unaided: Model<Stored> = withoutAid;

test("a hundred writes with unknown ends cost little, when an answer has a place and when it has none", () => {
  const writes = tokens(100).flatMap((token) => [`put ${token}`, `append ${token}`, `cas [null,${token}]`]);
  const read = (answer: string): readonly string[] => [
    '999 invoke put "x"',
    '999 ok put "ok"',
    "999 invoke get",
    `999 ok get ${answer}`,
  ];
  for (const answer of ['"x"', '"1007;"', '"x1042;1003;"', '"1099;1000;1077;"']) {
    const verdict = checkHistory(unsureThenRead(writes, ...read(answer)), keyValueModel);
    expect(verdict.outcome, answer).toBe("linearizable");
    expect(verdict.configurations).toBeLessThan(2000);
  }
  for (const answer of ['"y"', "null", '"x1042;1042;"', '"1042;x"']) {
    const verdict = checkHistory(unsureThenRead(writes, ...read(answer)), keyValueModel);
    expect(verdict.outcome, answer).toBe("violation");
    expect(verdict.configurations).toBeLessThan(2000);
  }
});

test("a long good history costs a configuration for each change, however many ends are unknown", () => {
  const lines: string[] = [];
  for (let round = 0; round < 400; round++) {
    lines.push(`${1000 + round} invoke append "u${round};"`, `${1000 + round} info append`);
    lines.push(`1 invoke put "${round};"`, '1 ok put "ok"', "1 invoke get", `1 ok get "${round};"`);
  }
  const verdict = checkHistory(historyOf(...lines), keyValueModel);
  expect(verdict).toEqual({ outcome: "linearizable", configurations: 400 });
});

test("equal commands with unknown ends take each other's place", () => {
  const verdict = checkHistory(
    unsureThenRead(Array<string>(60).fill('append "a"'), "999 invoke get", '999 ok get "b"'),
    unaided,
  );
  expect(verdict.outcome).toBe("violation");
  expect(verdict.configurations).toBeLessThan(100);
});

test("unread appends are not tried in every order", () => {
  const history = unsureThenRead(
    tokens(40).map((token) => `append ${token}`),
    '999 invoke append "x"',
    "999 ok append 101",
    '999 invoke put "y"',
    '999 ok put "ok"',
    "999 invoke get",
    '999 ok get "x"',
  );
  const verdict = checkHistory(history, keyValueModel);
  expect(verdict.outcome).toBe("violation");
  expect(verdict.configurations).toBeLessThan(200);
});

test("a text that a client has read determines the order of many concurrent writes", () => {
  const appended = tokens(12);
  const lengthBefore = (index: number): number => 1 + 5 * index;
  // Each append also fits after one of these puts, but then the read would be impossible.
  const others = appended.map((_, index) => `put "${"y".repeat(lengthBefore(index))}"`);
  const history = historyOf(
    ...appended.map((token, index) => `${index} invoke append ${token}`),
    ...others.map((put, index) => `${100 + index} invoke ${put}`),
    '999 invoke put "x"',
    ...appended.map((_, index) => `${index} ok append ${lengthBefore(index + 1)}`).reverse(),
    ...others.map((_, index) => `${100 + index} ok put "ok"`),
    '999 ok put "ok"',
    "999 invoke get",
    `999 ok get "x${appended.map((token) => token.slice(1, -1)).join("")}"`,
  );
  const verdict = checkHistory(history, keyValueModel);
  expect(verdict.outcome).toBe("linearizable");
  expect(verdict.configurations).toBeLessThan(1000);
});

test("above the limit, the result is undecided", () => {
  const history = unsureThenRead(
    tokens(12).map((token) => `append ${token}`),
    "999 invoke get",
    '999 ok get "y"',
  );
  const verdict = checkHistory(history, unaided, { maxConfigurations: 5000 });
  expect(verdict).toMatchObject({ outcome: "undecided", keys: ["k"] });
  expect(verdict.configurations).toBeLessThanOrEqual(5001);
  expect(checkHistory(history, keyValueModel).outcome).toBe("violation");
});

test("a violation of one key counts although another is undecided", () => {
  const hard = unsureThenRead(
    tokens(12).map((token) => `append ${token}`),
    "999 invoke get",
    '999 ok get "y"',
  ).map((event) => ({ ...event, key: "hard" }));
  const wrong = historyOf("1000 invoke get", '1000 ok get "z"').map((event) => ({ ...event, key: "wrong", time: 1e6 }));
  const verdict = checkHistory([...hard, ...wrong], unaided, { maxConfigurations: 1000 });
  expect(verdict).toMatchObject({ outcome: "violation", key: "wrong" });
});

test("many commands with unknown ends that may add up to an answer in very many ways are no trouble", () => {
  const adding: Model<number> = {
    initial: 0,
    apply: (sum, f, asked) =>
      f === "add" ? { state: sum + Number(asked), answer: "ok" } : { state: sum, answer: sum },
    sameAnswer: Object.is,
    keyOf: String,
  };
  const adds = Array.from({ length: 60 }, (_, index) => `add ${1 + (index % 9)}`);
  const reads = ["999 invoke read", "999 ok read 77", "999 invoke read", "999 ok read 130"];
  const verdict = checkHistory(unsureThenRead(adds, ...reads), adding);
  expect(verdict.outcome).toBe("linearizable");
  expect(verdict.configurations).toBeLessThan(10_000);
});

test("a copy of keyValueModel with another initial state or other operations is checked by its own definition", () => {
  const outcomeOf = (model: Model<Stored>, answer: string, ...before: readonly string[]) =>
    checkHistory(historyOf(...before, "9 invoke get", `9 ok get ${answer}`), model).outcome;
  const seeded = { ...keyValueModel, initial: "seed" };
  expect(['"seed"', "null"].map((answer) => outcomeOf(seeded, answer))).toEqual(["linearizable", "violation"]);
  const apply: Model<Stored>["apply"] = (state, f, asked) =>
    f === "shout" ? { state: String(state).toUpperCase(), answer: "ok" } : keyValueModel.apply(state, f, asked);
  const shouting = { ...keyValueModel, apply };
  const before = ['1 invoke put "a"', '1 ok put "ok"', "1 invoke shout", "1 info shout"];
  expect(['"A"', '"B"'].map((answer) => outcomeOf(shouting, answer, ...before))).toEqual(["linearizable", "violation"]);
});

test("a copy of keyValueModel whose reads change the state is not searched as if they changed nothing", () => {
  const apply: Model<Stored>["apply"] = (state, f, asked) =>
    f === "get" ? { state: undefined, answer: state ?? null } : keyValueModel.apply(state, f, asked);
  const put = ['1 invoke put "a"', '1 ok put "ok"'];
  const history = historyOf(...put, "2 invoke get", "2 info get", "3 invoke get", "3 ok get null");
  expect(checkHistory(history, { ...keyValueModel, apply }).outcome).toBe("linearizable");
});
