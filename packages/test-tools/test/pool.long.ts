/**
 * Tests the threads that run the tasks of a check. An error in one task must not affect the others.
 */
import { simulate, simulations } from "@synod/simulator";
import * as Effect from "effect/Effect";
import * as Exit from "effect/Exit";
import * as Scope from "effect/Scope";
import { expect, onTestFinished, test, vi } from "vitest";
import { checkOn } from "../src/check/check.ts";
import { openPool, type Pool } from "../src/check/pool.ts";
import { tasks } from "../src/check/tasks.ts";
import { poolHere } from "./pool-here.ts";

const seeds = { target: { kind: "protocol", name: "multi" }, nodes: 1, faults: ["none"], first: 1, last: 1 } as const;

test("an answer that arrives while the threads are being ended is ignored", async () => {
  const scope = Effect.runSync(Scope.make());
  const pool = await Effect.runPromise(Scope.provide(openPool, scope));
  const ask = () => Array.from({ length: pool.threads }, () => pool.run("seeds", seeds));
  await Promise.all(ask());
  const late = Promise.allSettled(ask());
  // The threads answer while this thread is busy, which reads the answers only after it has ended them.
  for (let seed = 1; seed <= 2; seed++) simulate({ seed });
  await Effect.runPromise(Scope.close(scope, Exit.void));
  for (const { status } of await late) expect(status).toBe("rejected");
});

test("an error in a run names the seed and the command that repeats the run", async () => {
  const multi = simulations.find(({ name }) => name === "multi");
  if (multi === undefined) throw new Error("there is no multi");
  const run = vi.spyOn(multi, "run").mockImplementation(() => {
    throw new Error("out of luck");
  });
  onTestFinished(() => run.mockRestore());
  await expect(tasks.seeds(seeds)).rejects.toThrow(
    "seed 1: out of luck; again with npx synod replay 1 --nodes 1 --faults none",
  );
});

test("a violation is reported even if no smaller run can be found", async () => {
  // This bug is found with the first seed.
  const target = { kind: "exhibit", name: "promise-not-persisted" } as const;
  const plan = { target, nodes: undefined, faults: undefined, first: 1, last: 1, seconds: undefined, json: true };
  const withoutShrink: Pool = {
    threads: 1,
    run: (kind, given) => (kind === "shrink" ? Promise.reject(new Error("out of memory")) : poolHere.run(kind, given)),
  };
  const failure = await Effect.runPromise(Effect.flip(checkOn(withoutShrink, plan)));
  expect(failure).toMatchObject({
    message: expect.stringMatching(
      /^check: out of memory: .* but seed (\d+) breaks a rule: .*; again with npx synod replay \1 --exhibit promise-not-/,
    ),
  });
});
