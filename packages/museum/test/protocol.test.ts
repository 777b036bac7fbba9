import { addressOf, newOutput, unchanged } from "@synod/protocol/internal";
import * as multi from "@synod/protocol/multi";
import type { StateMachine } from "@synod/replica";
import { PatchedRole } from "@synod/stage";
import { newKeyValueMachine } from "@synod/store";
import { describe, expect, test } from "vitest";
import { acquit, visit, type Exhibit } from "../src/index.ts";
import { multiWith, multiWithAcceptor } from "../src/parts/multi.ts";

const proposer = addressOf("proposer", 1);
const prepare: multi.Message = { kind: "Prepare", ballot: 4, from: 1 };

const nothing = { name: "nothing", title: "", story: "", source: "" };

describe("a patched role", () => {
  test("behaves like the role itself if the patch changes nothing", () => {
    const patched = multiWith({
      proposer: (configuration, node, random, clock) =>
        new PatchedRole(new multi.Proposer(configuration, node, random, { clock }), () => ({})),
      acceptor: (configuration, node, clock) =>
        new PatchedRole(new multi.Acceptor(configuration, node, clock), () => ({})),
      learner: (learner) => new PatchedRole(learner, () => ({ step: (from, message, step) => step(from, message) })),
    });
    // A patched acceptor of a separate node syncs at once, and keeps its values in memory.
    for (const options of [1, 2, 3].map((seed) => ({ seed, separateNodes: false })))
      expect(patched.run(options).hash).toBe(multiWith({}).run(options).hash);
  });

  test("changes the input and output of the role, and leaves the output of others unchanged", () => {
    const configuration = multi.configurationOf(3);
    const role = new PatchedRole(new multi.Acceptor(configuration, 1), () => ({
      step: (from, message, step) => step(from, message.kind === "Prepare" ? { ...message, ballot: 7 } : message),
      output: (out) => {
        out.persist.length = 0;
      },
    }));
    const out = newOutput<multi.Message, multi.Entry, multi.Delivery>();
    out.persist.push({ kind: "Trim", slot: 9, memberships: unchanged });
    role.step(proposer, prepare, out);
    expect(out.persist).toEqual([{ kind: "Trim", slot: 9, memberships: unchanged }]);
    expect(out.sendAfterPersist).toMatchObject([{ to: proposer, message: { kind: "Promised", ballot: 7 } }]);
  });

  test("restores only the entries that the patch passes on", () => {
    const configuration = multi.configurationOf(3);
    const role = new PatchedRole(new multi.Acceptor(configuration, 1), () => ({
      restores: (entry) => entry.kind !== "Prepare",
    }));
    role.restore({ kind: "Prepare", ballot: 7, from: 1 });
    expect(role.status().ballot).toBe(0);
    role.restore({ kind: "Accept", ballot: 5, slot: 1, commitPoint: 0, value: new Uint8Array(1) });
    expect(role.status().ballot).toBe(5);
  });
});

describe("a search for a bug", () => {
  test("reports if no checker finds the bug", () => {
    const exhibit: Exhibit = { ...nothing, simulation: multiWith({}) };
    expect(visit(exhibit, 3)).toEqual({ name: "nothing", caught: false, seeds: 3, checker: "", message: "" });
    expect(acquit(exhibit, 3)).toEqual({ name: "nothing", seeds: 3, failed: undefined });
  });

  test("ends at the seed that finds the bug", () => {
    const simulation = multiWithAcceptor(() => ({ output: (out) => void out.persist.splice(0) }));
    const visited = visit({ ...nothing, simulation, options: { nodes: 3 } }, 10);
    expect(visited).toMatchObject({ caught: true, seeds: 1, checker: "durability" });
  });

  test("reports if the correct code fails with the options of an exhibit", () => {
    let machines = 0;
    // Each machine has another state, which no replicated state machine may have.
    const machine = (): StateMachine => {
      const real = newKeyValueMachine();
      machines += 1;
      const mark = Uint8Array.of(machines);
      return {
        name: real.name,
        apply: (command, reply) => real.apply(command, reply),
        query: (query, reply) => real.query(query, reply),
        snapshot: () => [mark, ...real.snapshot()],
        restore: (parts) => real.restore([...parts].slice(1)),
      };
    };
    const exhibit: Exhibit = {
      ...nothing,
      simulation: multiWith({}),
      options: { nodes: 3, faults: ["none"], machine },
    };
    expect(acquit(exhibit, 2).failed).toMatchObject({ seed: 1, violation: { checker: "replicas" } });
  });
});
