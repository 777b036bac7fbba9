/** Runs a protocol once in the simulated world: a phase with faults, a phase without them, and the final checks. */
import type { HistoryEvent } from "@synod/linearizability";
import { checkAvailable, checkRun } from "../check/history.ts";
import { comeToRest, stayAtRest } from "./calm.ts";
import { microsecondsPerSecond } from "../base/clock.ts";
import { Course, type Stretches } from "../course.ts";
import { drawAims, drawCast, drawDuration, drawMachines, drawSchedule } from "./draws.ts";
import type { Fault, Part } from "../faults/fault.ts";
import { wrongClock } from "../faults/process.ts";
import { planStrikes } from "../faults/strikes.ts";
import type { RunOptions } from "./options.ts";
import type { SimulatedProtocol } from "../protocol.ts";
import { Randomness } from "../base/randomness.ts";
import { originalOf } from "./variants.ts";
import type { Violation } from "../base/violation.ts";
import { World } from "../world.ts";

/** The result of a run. */
export interface Run {
  readonly protocol: string;
  readonly seed: number;
  /** 16 hexadecimal digits. They are the same for two runs only if all their events were the same. */
  readonly hash: string;
  /** The number of deliveries, ticks (including those of clients) and completed disk operations. */
  readonly events: number;
  readonly simulatedSeconds: number;
  /** How often each kind of fault had an effect. */
  readonly faults: Readonly<Record<string, number>>;
  /** How often the run reached each situation that it should test. */
  readonly reached: Readonly<Record<string, number>>;
  /** The first broken rule; undefined when all hold. */
  readonly violation: Violation | undefined;
  /**
   * All drawn faults, or those selected by `only`, in the order of their beginning, followed by changes of members. A
   * fault that has happened names the affected nodes.
   */
  readonly schedule: readonly Fault[];
  /** The number of clients. */
  readonly clients: number;
  /** The requests and answers of the clients. */
  readonly history: readonly HistoryEvent[];
}

export function run<Message extends { readonly kind: string }, Entry extends Message, Delivery>(
  protocol: SimulatedProtocol<Message, Entry, Delivery>,
  options: RunOptions,
): Run {
  const course = new Course();
  const stretches = stretchesOf(protocol, options, course);
  for (;;) {
    const next = stretches.next();
    if (next.done === true) return next.value;
    course.go(next.value.until, next.value.done);
  }
}

export function* stretchesOf<Message extends { readonly kind: string }, Entry extends Message, Delivery>(
  protocol: SimulatedProtocol<Message, Entry, Delivery>,
  options: RunOptions,
  course: Course,
): Stretches<Run> {
  const { seed, sent, lived, only } = options;
  const randomness = new Randomness(seed);
  // The plan is the same for all variants of a seed.
  const plan = new Randomness(originalOf(seed));
  const { clock, reached, report } = course;
  const aims = drawAims(plan, protocol, options);
  const cast = drawCast(plan, protocol, options, course, aims);
  const world = new World<Message, Entry, Delivery>({
    protocol,
    cast,
    machines: drawMachines(plan, aims),
    randomness,
    clock,
    report,
    reached,
    ...(sent === undefined ? {} : { sent: (from, to, message) => sent(clock.now, from, to, message) }),
    ...(lived === undefined ? {} : { lived: (who, what) => lived(clock.now, who, what) }),
  });
  const duration = drawDuration(plan, protocol, options, aims);
  const drawn = (): readonly Fault[] => drawSchedule(plan, options, cast, world.reach, duration, aims);
  const schedule = [...(options.schedule ?? drawn())];
  for (const fault of cast.plannedFaults ?? []) schedule.push({ ...fault, index: schedule.length });
  const nodeAs = (part: Part): number | undefined => cast.nodeAs?.(part);
  planStrikes(schedule, { world, course, nodeAs, randomness, until: duration, only });
  world.faults.next(wrongClock.name, () => course.waive(cast.needingClocks ?? []));

  world.begin();
  yield { until: duration };
  if (course.violation === undefined) {
    world.heal();
    yield* comeToRest(world, cast, course);
  }
  if (course.violation === undefined && reached.get("lasting-partitions") > 0) yield* stayAtRest(cast, course);
  if (course.violation === undefined) course.attempt(() => cast.finalCheck(world.history));
  if (course.violation === undefined) world.bytes.finish();
  if (course.violation === undefined && aims.isMild) checkAvailable(world.history.events, report);
  if (course.violation === undefined) checkRun(world.history.events, cast.model, report, reached);
  return {
    protocol: protocol.name,
    seed,
    hash: world.fingerprint,
    events: world.events,
    simulatedSeconds: clock.now / microsecondsPerSecond,
    faults: world.faults.counts(),
    reached: reached.counts(),
    violation: course.violation,
    schedule: schedule.filter(({ index }) => only?.includes(index) !== false),
    clients: cast.clients,
    history: world.history.events,
  };
}
