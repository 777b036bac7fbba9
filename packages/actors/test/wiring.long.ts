import type { PathEnd } from "@synod/transports/message-port";
import * as Effect from "effect/Effect";
import { mkdirSync, mkdtempSync, readdirSync, renameSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, test, vi } from "vitest";
import { loadProtocol, Supervisor } from "../src/index.ts";
import type { ActorThread } from "../src/thread.ts";
import { wireThread } from "../src/wiring.ts";

const soon = { timeout: 60_000, interval: 5 };
const eventually = (check: () => void | Promise<void>) => Effect.promise(() => vi.waitFor(check, soon));

test("while some threads are blocked, a participant and new threads are connected to all others", async () => {
  const folder = mkdtempSync(join(tmpdir(), "synod-wiring-"));
  const held = join(folder, "held");
  vi.stubEnv("HELD_FOLDER", held);
  const program = Effect.gen(function* () {
    const supervisor = yield* Supervisor.start({
      plan: (yield* Effect.promise(() => loadProtocol("multi"))).plan({
        nodes: 3,
        quorums: undefined,
        learning: undefined,
      }),
      placement: "role",
      machine: { url: new URL("./held-learner.ts", import.meta.url).href, factory: "newHeldMachine" },
      folder: undefined,
      snapshotBytes: 1_000_000,
      segmentBytes: 1_000_000,
      onNotice: () => undefined,
    });
    const isUp = (node: number, role: string): boolean =>
      supervisor.actors.some(
        ({ plan, running }) => plan.node === node && plan.roles.some((each) => each === role) && running,
      );

    // Learners that are paused do not answer when a thread should be connected with them.
    mkdirSync(`${held}-soon`);
    renameSync(`${held}-soon`, held);
    yield* eventually(() => expect(readdirSync(held)).toHaveLength(3));
    const wired: number[] = [];
    const participant = {
      endpoint: 1,
      connect: (endpoint: number) => void wired.push(endpoint),
      disconnect: () => undefined,
    };
    yield* Effect.forkScoped(supervisor.admit(participant));
    yield* eventually(() => expect(wired).toHaveLength(9));
    for (const [node, role] of [
      [1, "proposer"],
      [2, "acceptor"],
      [3, "acceptor"],
    ] as const) {
      yield* supervisor.kill(node, role);
      yield* Effect.forkScoped(supervisor.restart(node, role));
      yield* eventually(() => expect(isUp(node, role)).toBe(true));
    }
    renameSync(held, `${held}-before`);

    // Proposer 1 alone is left to lead, and takes one of the acceptors that came after it.
    yield* supervisor.kill(2, "proposer");
    yield* supervisor.kill(3, "proposer");
    yield* eventually(async () => {
      const reports = await Effect.runPromise(supervisor.report);
      expect(reports.find(({ role }) => role === "proposer")?.status.state).toBe("leading");
    });
  });
  await Effect.runPromise(Effect.scoped(program));
  vi.unstubAllEnvs();
  rmSync(folder, { recursive: true });
});

test("a thread is connected once for all its nodes, and its successor at the same endpoint is connected again", async () => {
  const endpoint = 1;
  const ending = {};
  const next = {};
  const connected: string[] = [];
  const note = (name: string, { port }: PathEnd): void => {
    connected.push(name);
    port.close();
  };
  const nodeIn = (worker: object) =>
    ({
      worker,
      connect: (_: number, path: PathEnd) => Effect.sync(() => note("thread", path)),
    }) as unknown as ActorThread;
  const clients = {
    endpoint: 0,
    connect: (_: number, path: PathEnd) => note("clients", path),
    disconnect: () => undefined,
  };
  const starts = (worker: object) =>
    Effect.runPromise(wireThread([endpoint, nodeIn(worker)], [[endpoint, nodeIn(ending)]], [clients]));

  await starts(ending);
  expect(connected).toEqual([]);
  await starts(next);
  expect(connected).toContain("clients");
});
