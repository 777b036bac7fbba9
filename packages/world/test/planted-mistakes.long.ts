/** Small mistakes in quotas, executors and locks. The checkers find each within a few seeds. */
import { takeLock } from "@synod/client/internal/routines";
import { Dispatcher, type ExecutorLink } from "@synod/executor/internal";
import { commandKind, newStore } from "@synod/store/internal";
import { expect, test } from "vitest";
import { fullMachinesCast } from "../src/machines/machine-cast.ts";
import { fullStoreCast } from "../src/protocols/multi/full-store.ts";
import { newMultiProtocol, type MultiProtocol } from "../src/protocols/multi/multi.ts";
import type { RunOptions } from "../src/run/options.ts";
import { simulationOf } from "../src/simulate.ts";

function firstViolation(cast: MultiProtocol["cast"], options: Partial<RunOptions> = {}) {
  const simulation = simulationOf({ ...newMultiProtocol(), cast });
  const plain = { nodes: 3, seconds: 2, membersChange: false, longValues: false, faults: ["none"] };
  for (let seed = 1; seed <= 20; seed++) {
    const { violation } = simulation.run({ ...plain, ...options, seed });
    if (violation !== undefined) return `${violation.checker}: ${violation.message}`;
  }
  return undefined;
}

test("a transaction ignores the quota", () => {
  const newFullStore = () => {
    const store = newStore();
    const apply = store.apply.bind(store);
    store.apply = (command, ...rest) => {
      const { quota } = Object(store.revisions);
      const { wish } = quota;
      if (command.source[command.offset] === commandKind.pagedTransaction) quota.set({ ...wish, quotaBytes: Infinity });
      apply(command, ...rest);
      quota.set(wish);
    };
    return store;
  };
  expect(firstViolation((setting) => fullStoreCast(setting, { newFullStore }))).toMatch(/^quota: .* takes a write/);
});

function withExecutor(change: (options: ConstructorParameters<typeof Dispatcher>[0]) => ExecutorLink["run"]) {
  const cast: MultiProtocol["cast"] = (setting) =>
    fullMachinesCast(setting, {
      dispatcher: (options) =>
        new Dispatcher({ ...options, executor: { code: options.executor.code, run: change(options) } }),
    });
  return cast;
}

test.for([
  { factor: 2, verb: "take" },
  { factor: 0.5, verb: "refuse" },
])("an executor gets $factor times the quota", ({ factor, verb }) => {
  const cast = withExecutor(
    ({ executor }) =>
      (turn, done) =>
        executor.run({ ...turn, quotaBytes: factor * turn.quotaBytes }, done),
  );
  expect(firstViolation(cast)).toMatch(new RegExp(`^quota: .* ${verb} a command`));
});

test("a deposed leader sends the answers of the turn that was under way", () => {
  const cast = withExecutor(
    ({ executor, leader, node, respond }) =>
      (turn, done) =>
        executor.run(turn, (outcome) => {
          if (turn.epoch > 0 && leader() !== node && "answers" in outcome)
            for (const { client, reply } of outcome.answers) respond(client, reply);
          done(outcome);
        }),
  );
  expect(firstViolation(cast)).toMatch(/^executors: .* answers a query/);
});

test("a client overtakes the others in the queue of a semaphore", () => {
  const { cast } = newMultiProtocol({
    lockSize: () => 2,
    machine(store) {
      const apply = store.apply.bind(store);
      store.apply = (...given) => {
        apply(...given);
        for (const { waiting } of Object(store).revisions.locks.queues.values()) {
          const [first] = waiting.values();
          if (waiting.delete(first?.id)) waiting.set(first.id, first);
        }
      };
      return store;
    },
  });
  expect(firstViolation(cast, { locksAndWatches: true })).toMatch(/^lock-queues: /);
});

test("a living holder does not renew its lock", () => {
  const { cast } = newMultiProtocol({
    *takeLock(link, ...asked) {
      let isHeld = false;
      const session: typeof link.session = {
        ...link.session,
        submitCommand: (...call) => (isHeld ? undefined : link.session.submitCommand(...call)),
      };
      const lock = yield* takeLock({ session, time: link.time, isClosed: false }, ...asked);
      isHeld = true;
      const free = lock.free.bind(lock);
      lock.free = () => {
        isHeld = false;
        return free();
      };
      return lock;
    },
  });
  expect(firstViolation(cast, { locksAndWatches: true })).toMatch(/^locks: .* although it got each answer/);
});
