import * as Effect from "effect/Effect";
import { queryObjects } from "node:v8";
import { expect, test, vi } from "vitest";
import { ActorError, loadProtocol, Supervisor, UnknownActor, type SupervisorSettings } from "../src/index.ts";

const settings: SupervisorSettings = {
  plan: (await loadProtocol("multi")).plan({ nodes: 1, quorums: undefined, learning: undefined }),
  placement: "role",
  machine: { url: import.meta.resolve("@synod/machines"), factory: "newKeyValueMachine" },
  folder: undefined,
  snapshotBytes: 1_000_000,
  segmentBytes: 1_000_000,
  onNotice: () => undefined,
};

test("each role runs in its own thread; after a kill, a new thread continues with its promises", async () => {
  const program = Effect.gen(function* () {
    const supervisor = yield* Supervisor.start(settings);
    // The only acceptor promises its own node's proposer.
    yield* Effect.promise(() =>
      vi.waitFor(
        async () => {
          const reports = await Effect.runPromise(supervisor.report);
          expect(reports.find(({ role }) => role === "acceptor")?.status.ballot).toBeGreaterThan(0);
        },
        { timeout: 150_000, interval: 10 },
      ),
    );
    const before = yield* supervisor.report;
    expect(new Set(before.map(({ thread }) => thread)).size).toBe(3);
    yield* supervisor.kill(1, "acceptor");
    expect(supervisor.actors.map(({ running }) => running)).toEqual([true, false, true]);
    expect((yield* supervisor.report).map(({ role }) => role)).toEqual(["proposer", "learner"]);
    yield* supervisor.restart(1, "acceptor");
    const found = supervisor.recoveries.find(({ recovery }) => recovery.role === "acceptor");
    expect(found?.recovery.records).toBeGreaterThan(0);
    const after = yield* supervisor.report;
    const promised = (reports: typeof after): number =>
      Number(reports.find(({ role }) => role === "acceptor")?.status.ballot);
    expect(promised(after)).toBeGreaterThanOrEqual(promised(before));
  });
  await Effect.runPromise(Effect.scoped(program));
});

test("an unknown node is refused", async () => {
  const program = Effect.gen(function* () {
    const supervisor = yield* Supervisor.start({ ...settings, placement: "node" });
    return yield* Effect.flip(supervisor.kill(2));
  });
  const failure = await Effect.runPromise(Effect.scoped(program));
  expect(failure).toBeInstanceOf(UnknownActor);
  expect(failure.message).toBe("no node 2: expected one of 1");
});

test("a role that the node does not have is refused", async () => {
  const program = Effect.gen(function* () {
    const supervisor = yield* Supervisor.start({ ...settings, placement: "node" });
    return yield* Effect.flip(supervisor.kill(1, "participant"));
  });
  const failure = await Effect.runPromise(Effect.scoped(program));
  expect(failure.message).toBe("node 1 has no participant: expected one of proposer, acceptor, learner");
});

test("an unknown protocol is refused", async () => {
  await expect(loadProtocol("raft")).rejects.toThrow("expected one of basic, multi");
});

test("an actor whose machine cannot be imported does not start, and leaves nothing behind", async () => {
  const machine = { url: "file:///nowhere/machine.ts", factory: "newNothing" };
  const failure = await Effect.runPromise(Effect.flip(Effect.scoped(Supervisor.start({ ...settings, machine }))));
  expect(failure).toBeInstanceOf(ActorError);
  expect(failure.message).toMatch(/^node 1 \w+: .*nowhere\/machine\.ts/);
});

test.each(["node", "cluster"] as const)(
  "the data of a removed node is freed: a thread for each %s",
  async (placement) => {
    const plan = (await loadProtocol("multi")).plan({ nodes: 2, quorums: undefined, learning: undefined });
    const program = Effect.gen(function* () {
      const supervisor = yield* Supervisor.start({ ...settings, plan, placement });
      // The supervisor has this object in the same record as the log and the snapshots of the node.
      const ofNode = new WeakRef(supervisor.actors[1]?.plan ?? {});
      yield* supervisor.kill(2);
      yield* supervisor.leaves(2);
      const isFreed = (): boolean => {
        // Counting objects collects all garbage first.
        queryObjects(WeakRef);
        return ofNode.deref() === undefined;
      };
      yield* Effect.promise(() => vi.waitUntil(isFreed, { timeout: 60_000, interval: 100 }));
      expect(supervisor.actors).toHaveLength(1);
    });
    await Effect.runPromise(Effect.scoped(program));
  },
);
