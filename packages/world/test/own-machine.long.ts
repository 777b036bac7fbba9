import { keyValueModel, refused } from "@synod/linearizability";
import { jsonMachine } from "@synod/machines/internal";
import type { StateMachine } from "@synod/replica/internal";
import { newStore } from "@synod/store";
import { describe, expect, test } from "vitest";
import { jsonModel, jsonWorkload, keyValueWorkload, simulate, WorkloadError } from "../src/internal.ts";
import type { Run, SimulateOptions, Workload } from "../src/internal.ts";

/** In the order in which they are registered. */
const names =
  "basic, multi, fast, byzantine, fast-byzantine, generalized, cheap, commit, two-phase, three-phase, primary-backup, derecho, peers";

interface Counter {
  total: number;
  additions: number;
}

interface Command {
  readonly add: number;
}

const counter = {
  name: "counter/1",
  initial: (): Counter => ({ total: 0, additions: 0 }),
  apply(state: Counter, { add }: Command) {
    state.total += add;
    state.additions += 1;
    return { total: state.total, additions: state.additions };
  },
  query: (state: Counter) => state.total,
};
const newCounter = (): StateMachine => jsonMachine(counter);

/** A counter that keeps a part outside its state, which is missing in snapshots. */
function newForgetfulCounter(): StateMachine {
  let additions = 0;
  return jsonMachine({
    ...counter,
    apply(state: Counter, { add }: Command) {
      state.total += add;
      additions += 1;
      return { total: state.total, additions };
    },
  });
}

/** A counter that gives wrong answers, which are the same on every node. */
const newGenerousCounter = (): StateMachine =>
  jsonMachine({ ...counter, query: ({ total, additions }: Counter) => (additions > 5 ? total + 1 : total) });

const next: Parameters<typeof jsonWorkload<Counter, Command>>[0]["next"] = (randomness) =>
  randomness.chance(0.3) ? { query: null } : { command: { add: randomness.integer(1, 9) } };
const checked = jsonWorkload<Counter, Command>({ next, model: counter });
const unchecked = jsonWorkload<Counter, Command>({ next });

function firstFound(seeds: number, options: Omit<SimulateOptions, "seed">): Run | undefined {
  for (let seed = 1; seed <= seeds; seed++) {
    const run = simulate({ ...options, seed });
    if (run.violation !== undefined) return run;
  }
  return undefined;
}

const checkerOf = (run: Run | undefined): string | undefined => run?.violation?.checker;

describe("a counter that keeps a part outside its state", () => {
  test("breaks no rule without faults", () => {
    expect(firstFound(3, { machine: newForgetfulCounter, workload: checked, faults: ["none"] })).toBeUndefined();
  });

  test("breaks a rule with faults, and the corrected counter does not", () => {
    const faults = ["process", "network"];
    const found = firstFound(40, { machine: newForgetfulCounter, workload: checked, faults });
    expect(found?.violation).toBeDefined();
    expect(firstFound(found?.seed ?? 0, { machine: newCounter, workload: checked, faults })).toBeUndefined();
  });
});

test("answers are checked only if there is a model; otherwise replicas are compared with each other", () => {
  const found = firstFound(5, { machine: newGenerousCounter, workload: checked, faults: ["none"] });
  expect(checkerOf(found)).toBe("linearizability");
  expect(firstFound(5, { machine: newGenerousCounter, workload: unchecked, faults: ["none"] })).toBeUndefined();
});

test("a command that the machine refuses has no effect, and the model refuses it, too", () => {
  const parse = (json: unknown): Command => {
    const add: unknown = Object(json).add;
    if (typeof add !== "number") throw new TypeError("add must be a number");
    return { add };
  };
  const run = simulate({
    seed: 4,
    machine: () => jsonMachine({ ...counter, parse }),
    workload: jsonWorkload<Counter, unknown>({
      next: (randomness) => (randomness.chance(0.5) ? { command: { add: "all" } } : { command: { add: 1 } }),
      model: { ...counter, parse, apply: (state, command) => counter.apply(state, parse(command)) },
    }),
  });
  expect(run.violation).toBeUndefined();
  expect(run.history.some(({ type, f }) => f === "command" && type === "refused")).toBe(true);
  expect(run.reached["operations-refused"]).toBeGreaterThan(0);
});

test.each<[string, Partial<typeof counter> & { readonly parse?: (json: unknown) => Command }]>([
  [
    "commands",
    {
      parse() {
        throw new TypeError("closed today");
      },
    },
  ],
  [
    "queries after some commands",
    {
      query({ total }) {
        if (total > 20) throw new RangeError("too much");
        return total;
      },
    },
  ],
])("the checkers find a machine that refuses %s although its model answers", (_refused, changed) => {
  // The search in a long history takes long before it gives up.
  const machine = (): StateMachine => jsonMachine({ ...counter, ...changed });
  const found = firstFound(5, { machine, workload: checked, seconds: 1 });
  expect(checkerOf(found)).toBe("linearizability");
  expect(found?.violation?.message).toMatch(/^key "": (command|query).* -> refused .* is impossible/);
});

test("a command counts as refused if the machine throws, and the model may throw, too", () => {
  const bounded = {
    ...counter,
    apply(state: Counter, command: Command) {
      const reply = counter.apply(state, command);
      if (state.total % 3 === 0) throw new Error("no threes");
      return reply;
    },
  };
  const machine = (): StateMachine => jsonMachine(bounded);
  const run = simulate({ seed: 3, machine, workload: jsonWorkload<Counter, Command>({ next, model: bounded }) });
  expect(run.violation).toBeUndefined();
  expect(run.reached["operations-refused"]).toBeGreaterThan(0);
});

test("a machine that overflows the stack is a violation", () => {
  const endless = (): number => endless() + 1;
  const machine = (): StateMachine => jsonMachine({ ...counter, apply: endless });
  const found = firstFound(3, { machine, workload: unchecked });
  expect(checkerOf(found)).toBe("invariant");
  expect(found?.violation?.message).toContain('apply of the state machine "counter/1" throws RangeError: ');
});

test.each(["snapshot", "restore"] as const)(
  "a machine whose %s throws is a violation, and the message names the method",
  (method) => {
    const machine = (): StateMachine => ({
      ...newCounter(),
      [method]() {
        throw new Error("not today");
      },
    });
    const found = firstFound(10, { machine, workload: checked });
    expect(found?.violation).toMatchObject({
      checker: "invariant",
      message: expect.stringContaining(`${method} of the state machine "counter/1" throws Error: not today: `),
    });
  },
);

test("the default machine is the key-value store, which may have its own workload", () => {
  const { violation, history } = simulate({ seed: 3, workload: keyValueWorkload });
  expect(violation).toBeUndefined();
  expect(history).toEqual(simulate({ seed: 3, workload: keyValueWorkload, machine: newStore }).history);
});

describe("bad options are refused by name:", () => {
  const notANumber: number = JSON.parse('"7"');
  const noWorkload: Workload = JSON.parse("{}");
  const misspelt: SimulateOptions = JSON.parse('{"seed":1,"typo":3}');
  const notAMachine: StateMachine = JSON.parse('{"name":"x"}');
  test.each<readonly [string, SimulateOptions, new (message: string) => Error]>([
    ["seed: expected a safe integer from 0, got -1", { seed: -1 }, RangeError],
    ["seed: expected a safe integer from 0, got 0.5", { seed: 0.5 }, RangeError],
    ['seed: expected a safe integer from 0, got "7"', { seed: notANumber }, RangeError],
    ["nodes: expected an integer from 1 to 30, got 31", { seed: 1, nodes: 31 }, RangeError],
    ["liars: expected none, because multi does not tolerate lying nodes, got 1", { seed: 1, liars: 1 }, RangeError],
    [
      "liars: expected at most as many as there are nodes, 4, got 5",
      { seed: 1, protocol: "byzantine", nodes: 4, liars: 5 },
      RangeError,
    ],
    [
      "liars: expected at most 6, unless nodes are given, got 7",
      { seed: 1, protocol: "fast-byzantine", liars: 7 },
      RangeError,
    ],
    ["seconds: expected an integer from 1 to 600, got 0", { seed: 1, seconds: 0 }, RangeError],
    ["clients: expected a safe integer from 1, got 0", { seed: 1, clients: 0 }, RangeError],
    ["only: expected a safe integer from 0, got -2", { seed: 1, only: [-2] }, RangeError],
    ["only: this seed has", { seed: 1, only: [0, 99_999] }, RangeError],
    ['faults: there is no "gremlins"; the groups are all, none', { seed: 1, faults: ["gremlins"] }, RangeError],
    ["faults: expected either none or other names, not both", { seed: 1, faults: ["none", "loss"] }, RangeError],
    ["typo: no option; there are seed, nodes, ", misspelt, RangeError],
    [`protocol: expected one of ${names}, got "raft"`, { seed: 1, protocol: "raft" }, RangeError],
    ["workload.next: expected a function", { seed: 1, workload: noWorkload }, TypeError],
    ["machine().apply: expected a function", { seed: 1, machine: () => notAMachine }, TypeError],
    ["workload: expected a workload for the machine counter/1", { seed: 1, machine: newCounter }, TypeError],
    ["machine: expected a function that creates the json", { seed: 1, workload: jsonWorkload({ next }) }, TypeError],
    ["machine: expected none", { seed: 1, protocol: "basic", machine: newCounter }, TypeError],
    ["workload: expected none", { seed: 1, protocol: "basic", workload: keyValueWorkload }, TypeError],
  ])("%s", (message, options, kind) => {
    expect(() => simulate(options)).toThrow(message);
    expect(() => simulate(options)).toThrow(kind);
  });
});

describe("an invalid workload ends the run with an error, not with a violation:", () => {
  test("an operation without its parts", () => {
    const workload: Workload = { next: () => Object({ kind: "order", f: "x", key: "" }) };
    expect(() => simulate({ seed: 1, workload })).toThrow('workload.next(): kind: expected "command" or "query"');
    expect(() => simulate({ seed: 1, workload: { next: () => Object({ kind: "query", f: "x", key: "k" }) } })).toThrow(
      "workload.next(): encode: expected a function that encodes the operation, got nothing",
    );
  });

  test("neither a command nor a query", () => {
    const workload = jsonWorkload({ next: () => Object({}) });
    expect(() => simulate({ seed: 1, machine: newCounter, workload })).toThrow(WorkloadError);
  });

  test("an error of its own", () => {
    const workload: Workload = {
      next() {
        throw new Error("no idea");
      },
    };
    expect(() => simulate({ seed: 1, workload })).toThrow("workload: next threw: no idea");
  });

  test("an error of its model", () => {
    const apply = (): never => {
      throw new Error("no such thing");
    };
    const workload: Workload = { ...checked, model: { ...keyValueModel, apply } };
    const run = (): Run => simulate({ seed: 1, machine: newCounter, workload });
    expect(run).toThrow("workload: its model throws Error: no such thing");
    expect(run).toThrow(WorkloadError);
  });
});

test("a misspelled model is refused, because no answer would be checked", () => {
  expect(() => jsonWorkload({ next, modle: counter } as never)).toThrow("there is no option modle");
  expect(jsonWorkload({ next, title: "counter" } as never)).toHaveProperty("next");
});

test("a model distinguishes states whose properties have different orders, because a machine can see the order", () => {
  const model = jsonModel({ initial: () => ({}), apply: (state: object) => Object.keys(state)[0] });
  expect(model.keyOf({ a: 1, b: 1 })).not.toBe(model.keyOf({ b: 1, a: 1 }));
});

test("a model refuses a command that throws something other than an Error, as a machine does", () => {
  const model = jsonModel({
    initial: () => ({}),
    apply() {
      throw "no" as unknown;
    },
  });
  expect(model.apply(model.initial, "command", 1).answer).toBe(refused);
});
