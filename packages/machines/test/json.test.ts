/**
 * Tests that a JSON state machine keeps the order of the keys in its objects after a restart.
 */
import { encodeOpen, Replica, ReplyReader, RequestWriter, type StateMachine } from "@synod/replica";
import { ByteReader, ByteWriter } from "@synod/wire";
import { describe, expect, test } from "vitest";
import { jsonMachine } from "../src/index.ts";
import { encodeJson, readJson } from "../src/internal.ts";

type Command = { readonly add: string } | "take";

/** Jobs are taken in the order in which they were added. */
const newQueue = (): StateMachine =>
  jsonMachine<Record<string, true>, Command, string | null>({
    name: "queue/1",
    initial: () => ({}),
    apply(jobs, command) {
      if (command !== "take") {
        jobs[command.add] = true;
        return null;
      }
      const [first = null] = Object.keys(jobs);
      if (first !== null) delete jobs[first];
      return first;
    },
  });

function applied(machine: StateMachine, command: unknown): unknown {
  const writer = new ByteWriter();
  encodeJson(writer, command);
  const reply = new ByteWriter();
  machine.apply(new ByteReader(writer.take()), reply);
  return readJson(new ByteReader(reply.take()));
}

test("a replica that starts from a snapshot answers like the others", () => {
  const live = newQueue();
  for (const add of ["print", "bill", "archive"]) applied(live, { add });
  const restored = newQueue();
  restored.restore(live.snapshot());
  expect(["take", "take", "take"].map(() => applied(restored, "take"))).toEqual(["print", "bill", "archive"]);
});

/** The answers of one machine, and of another one that started from its snapshot. */
function answers(newMachine: () => StateMachine, commands: readonly unknown[], then: unknown): readonly unknown[] {
  const live = newMachine();
  for (const command of commands) applied(live, command);
  const restored = newMachine();
  restored.restore(live.snapshot());
  return [live, restored].map((machine) => applied(machine, then));
}

test.each<[string, unknown]>([
  ["a number that is none", NaN],
  ["undefined", { a: undefined }],
  ["a map", new Map([["constructor", 1]])],
  ["a date", new Date(0)],
])("a state with %s is the same after a restart", (_what, held) => {
  const newMachine = (): StateMachine =>
    jsonMachine<{ held: unknown }, string>({
      name: "holder/1",
      initial: () => ({ held: null }),
      apply(state, command) {
        if (command === "hold") state.held = held;
        return [String(state.held), state.held instanceof Object ? Object.keys(state.held) : typeof state.held];
      },
    });
  const [live, restored] = answers(newMachine, ["hold"], "look");
  expect(live).not.toEqual(["null", "object"]);
  expect(restored).toEqual(live);
});

test("an object that is in two places of the state is still one object after a restart", () => {
  const newMachine = (): StateMachine =>
    jsonMachine<{ counts: { n: number }[] }, string, number[]>({
      name: "twice/1",
      initial: () => ({ counts: [] }),
      apply({ counts }, command) {
        const count = { n: 0 };
        if (command === "add") counts.push(count, count);
        for (const [first] of [counts]) if (first !== undefined) first.n += 1;
        return counts.map(({ n }) => n);
      },
    });
  expect(answers(newMachine, ["add"], "count")).toEqual([
    [2, 2],
    [2, 2],
  ]);
});

test("an initial state that cannot be saved is refused at once, with the place", () => {
  const initial = (): unknown => ({ accounts: { close: () => undefined } });
  expect(() => jsonMachine({ name: "bank/1", initial, apply: () => null })).toThrow(
    "a state must be plain data, so that a snapshot can contain it: state.accounts.close is a function",
  );
});

test("a command has run even if its reply cannot be sent, and a query changes nothing", () => {
  const machine = jsonMachine<number[], number | null>({
    name: "list/1",
    initial: () => Object.freeze([]) as never,
    apply: (list, number) => (number === null ? list : (list.push(number), () => 1)),
    query: (list) => list.pop(),
  });
  expect(() => applied(machine, 7)).toThrow("its reply cannot be sent: reply is a function");
  machine.query(new ByteReader(Buffer.from("null")), new ByteWriter());
  expect(applied(machine, null)).toEqual([7]);
});

describe("no command of a client stops a replica:", () => {
  const deep = (levels: number): string => "[".repeat(levels) + "]".repeat(levels);
  const machine = jsonMachine<Record<string, unknown>, { put: string; value: unknown }, unknown, string>({
    name: "store/1",
    initial: () => ({}),
    apply(state, { put, value }) {
      const before = state[put];
      state[put] = value;
      return before;
    },
    query: (state, key) => state[key],
  });
  const send = (how: "apply" | "query", json: string): (() => void) => {
    const bytes = new ByteWriter();
    bytes.rawText(json);
    return () => machine[how](new ByteReader(bytes.copy()), new ByteWriter());
  };

  test.each<["apply" | "query", string, string]>([
    ["apply", `{"put":"a","value":${deep(500)}}`, "it has more than 500 levels"],
    ["apply", '{"put":"a","value":{"__proto__":1}}', "it contains the key __proto__, which is not allowed"],
    ["apply", '{"put":"__proto__","value":{}}', "it contains the key __proto__, which is not allowed"],
    ["apply", '{"put":"a","value":{"\\u005f_proto__":1}}', "it contains the key __proto__, which is not allowed"],
    ["query", "{", "it is not valid JSON: "],
  ])("%s %s", (how, json, message) => {
    expect(send(how, json)).toThrow(message);
  });

  test("the names of built-in methods are ordinary keys", () => {
    expect(send("query", '"constructor"')).not.toThrow();
    expect([1, 2].map((value) => applied(machine, { put: "valueOf", value }))).toEqual([null, 1]);
  });

  test("brackets in strings do not count as levels", () => {
    expect(send("apply", JSON.stringify({ put: "a", value: ['"[', "[".repeat(1000)] }))).not.toThrow();
    expect(send("apply", `{"put":"a","value":${deep(499)}}`)).not.toThrow();
    expect([...machine.snapshot()]).toHaveLength(1);
  });
});

test("circular replies and long refusals stop no replica", () => {
  const self: { next?: unknown } = {};
  self.next = self;
  const machine = jsonMachine({
    name: "graph/1",
    initial: () => ({}),
    parse(json) {
      if (json !== "go") throw new TypeError("x".repeat(5_000_000));
      return json;
    },
    apply: () => self,
  });
  const replica = new Replica({ machine, node: 1 });
  const sender = { client: 7 * 8, replyTo: 1 };
  const requests = new RequestWriter();
  requests.begin({ ...sender, session: 1, sequence: 1, acknowledged: 1 });
  for (const command of ["go", "stop"]) requests.add((writer) => encodeJson(writer, command));
  const told: string[] = [];
  const replies = new ReplyReader();
  for (const [index, value] of [encodeOpen(sender, 5), requests.take()].entries()) {
    replica.apply(index + 1, value, (_client, bytes) => {
      expect(bytes.length).toBeLessThan(2000);
      replies.read(bytes);
      replies.visit({
        reply: () => undefined,
        refused: (_index, reason, refusal) => told.push(`${refusal}: ${reason}`),
      });
    });
  }
  expect(told).toEqual([
    "unanswered: it ran, but its reply cannot be sent: it has more than 500 levels, or contains itself",
    expect.stringMatching(/^refused: x{1000}$/),
  ]);
});

test("text outside ASCII is read back unchanged, whatever its size", () => {
  const text = `${"x".repeat(40_000_000)}é`;
  const newMachine = (): StateMachine =>
    jsonMachine<{ text: string }>({
      name: "text/1",
      initial: () => ({ text: "" }),
      apply: (state) => (state.text = text).length,
    });
  const [live, restored] = answers(newMachine, ["go"], "go");
  expect(restored).toEqual(live);
});

describe("a command with a value that JSON lacks is refused, with the place:", () => {
  class Hidden {
    readonly #cents = 5;
    readonly name = `${this.#cents}`;
  }
  const holder: { self?: unknown } = {};
  holder.self = holder;
  const has = "which JSON cannot represent: use a string, a number, an array or a plain object";

  test.each<[unknown, string]>([
    [new Map([["a", 1]]), `command is a Map, ${has}`],
    [{ items: [1, new Set()] }, `command.items.1 is a Set, ${has}`],
    [{ cents: NaN }, `command.cents is NaN, ${has}`],
    [{ cents: -Infinity }, `command.cents is -Infinity, ${has}`],
    [{ at: new Date("tomorrow") }, `command.at is an invalid Date, ${has}`],
    [{ cents: 5n }, `command.cents is a bigint, ${has}`],
    [{ then: () => 1 }, `command.then is a function, ${has}`],
    [[1, undefined], `command.1 is undefined, ${has}`],
    [{ why: new Error("lost") }, `command.why is an Error, ${has}`],
    [{ bytes: Uint8Array.of(1) }, `command.bytes is a Uint8Array, ${has}`],
    [Promise.resolve(1), `command is a Promise, ${has}`],
    [holder, "it has more than 500 levels, or contains itself"],
  ])("%o", (command, message) => {
    expect(() => encodeJson(new ByteWriter(), command)).toThrow(new TypeError(message));
  });

  test("a command is sent as JSON converts it, with its keys in their order", () => {
    const sent = { b: undefined, z: [null, true, "é", -0.5], at: new Date(0), a: new Hidden(), ["__proto__x"]: {} };
    const writer = new ByteWriter();
    encodeJson(writer, sent);
    expect(Buffer.from(writer.take()).toString()).toBe(JSON.stringify(sent));
    encodeJson(writer, undefined);
    expect(Buffer.from(writer.take()).toString()).toBe("null");
  });
});

test("a command that needs real objects runs, as it did when it was logged", () => {
  const machine = jsonMachine<{ settings: { max: number }; history: object[] }, string, unknown>({
    name: "real/1",
    initial: () => ({ settings: { max: 1 }, history: [] }),
    apply(state, command) {
      state.settings.max += 1;
      if (command === "clone") state.history.push(structuredClone(state.settings));
      if (command === "freeze") Object.freeze(state.history);
      if (command === "ask" && state.hasOwnProperty("history")) state.history.push({});
      if (command === "fail") throw new TypeError("no");
      return state;
    },
  });
  for (const command of ["clone", "freeze", "ask"]) applied(machine, command);
  expect(() => applied(machine, "fail")).toThrow("no");
  expect(applied(machine, "other")).toEqual({ settings: { max: 5 }, history: [{ max: 2 }, {}] });
});
