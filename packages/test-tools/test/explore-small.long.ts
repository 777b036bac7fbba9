/**
 * Tests `synod explore` with small bounds: it visits all states, and finds a mistake with the fewest steps.
 */
import { casesOf, exhibits, filmSteps, limitsOf, smallBasic, SmallRun, type Target } from "@synod/museum/internal";
import * as Effect from "effect/Effect";
import * as Fiber from "effect/Fiber";
import type { Pool } from "../src/check/pool.ts";
import { exploreOn } from "../src/explore-command/explore.ts";
import { explore, exploreCluster, type ExploreTask } from "../src/explore/task.ts";
import { StateReader } from "../src/explore/state-text.ts";
import { expect, onTestFinished, test, vi } from "vitest";
import type { ExploreReport } from "../src/explore/report.ts";
import { violationIn } from "./explored-bugs.ts";
import { run as runBuilt } from "../../../apps/synod/test/program.ts";
import { runHere } from "../../../apps/synod/test/run-here.ts";

const nothing = (): void => undefined;

test("all states of a small cluster obey the rules", async () => {
  const { code, stdout, stderr } = await runHere(["explore", "basic", "--ballots", "1", "--json"]);
  expect({ code, stderr }).toEqual({ code: 0, stderr: "" });
  const report = JSON.parse(stdout) as ExploreReport;
  expect(report).toMatchObject({ protocol: "basic", bounds: { ballots: 1 }, interrupted: false, violations: [] });
  expect(report.states).toBeGreaterThan(report.cases.length);
});

test("the built program visits the same states as the sources, although the bundler renames classes", async () => {
  const target = { kind: "protocol", name: "fast" } as const;
  const { cases } = JSON.parse((await runBuilt(["explore", "fast", "--json"])).stdout) as ExploreReport;
  const ofSources = Object.entries(casesOf(target)).map(([name, what]) => {
    const { bounds, states } = explore({
      target,
      begins: name,
      ...limitsOf(target),
      visited: new SharedArrayBuffer(4),
    });
    return { name, what, bounds, states };
  });
  expect(cases).toEqual(ofSources);
});

test.each(["after", "during"])(
  "an interruption %s the search for the fewest steps reports the violation",
  async (when) => {
    const target = { kind: "exhibit", name: "stale-promise-counted" } as const;
    const waiting = Promise.withResolvers<void>();
    const exploreFirst = async (_: string, task: ExploreTask) => {
      const found = task.begins === "requests" && explore(task);
      if (found && when === "after") return found;
      waiting.resolve();
      return new Promise(nothing);
    };
    let printed = "";
    using _write = vi.spyOn(process.stdout, "write").mockImplementation((text, done: unknown) => {
      printed += String(text);
      if (typeof done === "function") Reflect.apply(done, undefined, []);
      return true;
    });
    const pool = { threads: 1, run: exploreFirst } as Pool;
    const fiber = Effect.runFork(exploreOn(pool, { target, json: false }));
    await waiting.promise;
    await Effect.runPromise(Fiber.interrupt(fiber));
    expect(printed).toMatch(when === "after" ? /^VIOLATION: /m : /INTERRUPTED .*: a rule is broken/);
  },
);

test("a cluster that cannot be explored is refused with the reason", async () => {
  const exhibit = exhibits.find(({ simulation }) => simulation.name === "byzantine")?.name ?? "";
  const { code, stderr } = await runHere(["explore", "--exhibit", exhibit]);
  expect({ code, stderr }).toEqual({ code: 1, stderr: expect.stringMatching(/byzantine cannot be explored/) });
});

test("a mistake is found with the fewest steps, and these break the rule again", () => {
  // The phase 1 quorum of one proposer and the phase 2 quorum of the other may have no common acceptor.
  const cluster = smallBasic("requests", { ballots: 2 }, { quorums: () => ({ acceptors: 3, phase1: 1, phase2: 2 }) });
  const { violation } = exploreCluster(cluster, nothing);
  // Each proposer gets a request and one promise, and then needs two votes.
  expect(violation?.steps).toHaveLength(2 * (1 + 2 + 2));
  const run = new SmallRun(cluster);
  for (const step of violation?.steps ?? []) run.take(step);
  expect(run.broken).toEqual({ at: violation?.steps.length, rule: expect.stringMatching(/^two values are chosen/) });
});

test("a log of one slot obeys the rules in every state, and a known bug is found", () => {
  const of = (target: Target) => explore({ target, begins: "requests", slots: 1, visited: new SharedArrayBuffer(4) });
  expect(of({ kind: "protocol", name: "multi" }).violation).toBeUndefined();
  expect(of({ kind: "exhibit", name: "vote-not-persisted" }).violation?.rule).toMatch(
    /^two values are chosen in slot 1/,
  );
});

test.each([
  ["commit", { ballots: 1 }, "abort-without-phase-1"],
  ["two-phase", {}, "decision-before-sync"],
] as const)("%s keeps the rules within %j, and breaks one with %s", (protocol, small, exhibit) => {
  const begins = "requests";
  expect(violationIn({ target: { kind: "protocol", name: protocol }, begins, ...small })).toBeUndefined();
  expect(violationIn({ target: { kind: "exhibit", name: exhibit }, begins })?.rule).toMatch(/^two values are chosen/);
});

test("a link with impossible steps names the first of them", () => {
  const target = { kind: "protocol", name: "basic" } as const;
  expect(() => filmSteps({ target, begins: "requests", steps: [{ act: "deliver", message: 99 }] })).toThrow(/step 1/);
});

test("the state of a role includes its private fields", () => {
  class Inner {
    #count = 0;
    add(): void {
      this.#count += 1;
    }
    get count(): number {
      return this.#count;
    }
  }
  class Outer {
    readonly #inner = new Inner();
    readonly #names = new Map<string, number>();
    add(name: string): void {
      this.#inner.add();
      this.#names.set(name, this.#inner.count % 2);
    }
  }
  const reader = new StateReader([]);
  onTestFinished(() => reader.close());
  const one = new Outer();
  const other = new Outer();
  expect(reader.textOf(one)).toBe(reader.textOf(other));
  one.add("a");
  expect(reader.textOf(one)).not.toBe(reader.textOf(other));
  other.add("a");
  expect(reader.textOf(one)).toBe(reader.textOf(other));
});
