/** Runs of Multi-Paxos whose clients use what needs the time in the log: a queue, a schedule, and keys with a deadline. */
import type { MachineDefinition } from "@synod/machines/internal";
import { newStore } from "@synod/store/internal";
import { microsecondsPerMillisecond } from "../base/clock.ts";
import { Aborts } from "../machines/aborts.ts";
import { Executions, type Judge } from "../machines/executions.ts";
import { hostingCast, type HostingCast, type HostingParts } from "../machines/hosting.ts";
import { Model } from "../machines/model.ts";
import type { Setting } from "../protocol.ts";
import { accessOf } from "../protocols/multi/multi.ts";
import { DeadlineCaller } from "./deadline-caller.ts";
import { Holds } from "./holds.ts";
import { Instance } from "./instance.ts";
import type { JobCallerOptions } from "./job-caller.ts";
import { LimitChecker } from "./limit-checker.ts";
import { Producer } from "./producer.ts";
import { QueueChecker } from "./queue-checker.ts";
import { ScheduleChecker } from "./schedule-checker.ts";

/** The clocks of two nodes differ by at most this. Workers are told of a loss in time only if clocks are roughly right. */
const skewMs = 10;
const startMs = Date.UTC(2030, 0, 1);

/**
 * @param machines replace the built-in ones, if a test plants a mistake in them
 * @param parts parts that replace the real ones
 */
export function jobCast(
  setting: Setting,
  machines: readonly MachineDefinition[] = [],
  parts: Partial<HostingParts> = {},
): HostingCast {
  const { report } = setting;
  const randomness = setting.randomness.stream("job-cast");
  const now = (): number => startMs + setting.now() / microsecondsPerMillisecond;
  let watched: JobCallerOptions["watched"] = (session) => session;
  // A queue cannot do without its timers.
  const aborts = new Aborts(setting, () => false);
  const reached = (name: string): void => setting.reached.count(name);
  const model = new Model(report, setting.reached, aborts);
  const holds = new Holds((name) => reached(`jobs-${name}`));
  const judge: Judge = {
    chosen: (batch) => [model, holds].forEach((each) => each.chosen(batch)),
    answered: (state, query) => model.answered(state, query),
    holds: (state, node, blocks) => model.holds(state, node, blocks),
  };
  const cast = hostingCast(
    { ...setting, machine: newStore },
    {
      ...parts,
      pieceSizes: [300, 1000],
      abortOf: aborts.draw,
      clocks: { of: (node) => now() + ((node * 7) % skewMs) - skewMs / 2 },
      executions: new Executions(judge, report, setting.reached),
      // As on real nodes that run only the built-in machines.
      comparisonMs: 10_000,
      codeOf: () => machines,
      checkedBy: (checkers) => (watched = (session) => checkers.watchedSession(session)),
      failed: (node, { message }) => report("replicas", `node ${node} raises an alarm: ${message}`),
    },
  );
  const everyMs = randomness.pick([100, 250, 600]);
  const queue = new QueueChecker(report, skewMs);
  const schedule = new ScheduleChecker(report, everyMs, skewMs);
  const limits = new LimitChecker(setting, skewMs);
  const shared = { access: accessOf(() => cast.nodes, setting), watched, queue, limits, now, reached };
  let producer: Producer | undefined;
  let made = 0;
  return {
    ...cast,
    // An instance that is alone keeps its jobs after its lease has expired.
    clients: 2 + randomness.integer(1, 3),
    // A run that is shrunk to one client has an instance, because no job would end without one.
    newCaller(surroundings) {
      const options = { ...shared, surroundings, askReplica: surroundings.send };
      if (++made === 3) return new DeadlineCaller({ ...options, report, skewMs });
      return made === 2
        ? (producer = new Producer(options))
        : aborts.endingWith(new Instance({ ...options, holds, schedule, everyMs, report }));
    },
    finalCheck(history) {
      cast.finalCheck(history);
      queue.finish(producer?.dead ?? new Map());
      schedule.finish();
    },
  };
}
