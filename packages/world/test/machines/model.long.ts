import { Dispatcher, type ExecutorLink, invocationKind, type Turn } from "@synod/executor/internal";
import { expect, test } from "vitest";
import type { HostingParts } from "../../src/machines/hosting.ts";
import { machineCast, tableCast } from "../../src/machines/machine-cast.ts";
import { newMultiProtocol } from "../../src/protocols/multi/multi.ts";
import type { RunOptions } from "../../src/run/options.ts";
import { simulationOf } from "../../src/simulate.ts";

function runOf(options: RunOptions, parts?: Partial<HostingParts>) {
  const simulation = simulationOf({ ...newMultiProtocol(), cast: (setting) => machineCast(setting, parts) });
  return simulation.run({ nodes: 3, seconds: 2, membersChange: false, longValues: false, ...options });
}

test("a run with commands that are not deterministic keeps all rules, and repeats exactly", () => {
  const { violation, hash } = runOf({ seed: 1 });
  expect(violation).toBeUndefined();
  expect(runOf({ seed: 1 }).hash).toBe(hash);
});

test("two rolling deploys refuse no call", () => {
  const { violation, reached } = runOf({ seed: 19, faults: ["none"] });
  expect({ violation, reached }).toMatchObject({ violation: undefined, reached: { "machine-migrate": 2 } });
  expect(reached).not.toHaveProperty("machine-calls-refused");
});

test("a table gives what a plain map gives, while its rows are lost, copied and indexed", () => {
  const simulation = simulationOf({ ...newMultiProtocol(), cast: tableCast });
  const missing = new Set(["rows-ahead", "rows-cut", "rows-imported", "rows-discarded", "indexes-awaited"]);
  for (let seed = 1; seed <= 60 && missing.size > 0; seed++) {
    const options = { seed, nodes: 3, seconds: 2, longValues: false, faults: ["latent-corruption", "node-crash"] };
    const { violation, reached } = simulation.run(options);
    expect(violation, `seed ${seed}`).toBeUndefined();
    for (const name of Object.keys(reached)) missing.delete(name);
  }
  expect([...missing]).toEqual([]);
});

/** Changes the turns that executors get. */
function withTurns(change: (turn: Turn, count: number) => Turn): Partial<HostingParts> {
  return {
    dispatcher(options) {
      let count = 0;
      const run: ExecutorLink["run"] = (turn, done) => options.executor.run(change(turn, count++), done);
      return new Dispatcher({ ...options, executor: { code: options.executor.code, run } });
    },
  };
}

test.for<[string, Parameters<typeof withTurns>[0], string]>([
  [
    "forgets its machines",
    (turn, count) => (count < 8 ? turn : { ...turn, isFresh: count === 8, place: undefined }),
    "versions",
  ],
  ["runs a request twice", (turn) => ({ ...turn, requests: [...turn.requests, ...turn.requests] }), "once"],
])("the checkers find an executor that %s", ([, change, checker]) => {
  expect(runOf({ seed: 1, faults: ["none"] }, withTurns(change)).violation?.checker).toBe(checker);
});

test("a turn ends although hundreds of its invocations end their executors", () => {
  let hasEnded = false;
  const dispatcher: HostingParts["dispatcher"] = (options) => {
    const run: ExecutorLink["run"] = (turn, done) => {
      const { length } = turn.aborts;
      if ((hasEnded ||= length === 200)) return options.executor.run(turn, done);
      options.after(1, () =>
        done({ invocation: [invocationKind.query, length, 0], reason: "time", detail: "", frames: "" }),
      );
    };
    return new Dispatcher({ ...options, executor: { code: options.executor.code, run } });
  };
  expect(runOf({ seed: 1, faults: ["none"] }, { dispatcher }).violation).toBeUndefined();
  expect(hasEnded).toBe(true);
});
