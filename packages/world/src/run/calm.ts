/**
 * The phase after the faults. The cluster must answer all clients and agree within a limited time, and then remain
 * stable.
 */
import { nodeOf, type Address } from "@synod/protocol";
import type { Course, Stretches } from "../course.ts";
import { usualPace } from "../nodes/pace.ts";
import type { Cast, Caller } from "../protocol.ts";

const { tickMicroseconds } = usualPace;
/**
 * Everything is examined only once in this many ticks, because doing it after each event would take longer than the
 * run.
 */
const lookedAtTicks = 5;

/** The participants that must finish. */
export interface Restless {
  readonly callers: readonly Pick<Caller<never>, "satisfied" | "waitsFor">[];
  /** The nodes, by number. */
  readonly victims: ReadonlyMap<number, { readonly disk: { readonly isStalled: boolean } }>;
  isDue(address: Address): boolean;
}

/** Checks progress: every client gets its answer, and all running roles agree. */
export function* comeToRest<Message, Entry extends Message, Delivery>(
  world: Restless,
  cast: Cast<Message, Entry, Delivery>,
  course: Course,
): Stretches {
  const { clock } = course;
  let unsettled: string | undefined;
  let next = 0;
  const done = (): boolean => {
    if (clock.now < next) return false;
    next = clock.now + lookedAtTicks * tickMicroseconds;
    unsettled = restless(world, cast);
    return unsettled === undefined;
  };
  yield { until: clock.now + cast.progressTicks * tickMicroseconds, done };
  if (unsettled === undefined) return;
  course.report("progress", `${unsettled}, ${cast.progressTicks} ticks after the last fault`);
}

/**
 * The reason to wait; undefined when everything is finished. A node with a stalled disk need not do anything, but it
 * must not lead if the others can do without it.
 */
function restless<Message, Entry extends Message, Delivery>(
  world: Restless,
  cast: Cast<Message, Entry, Delivery>,
): string | undefined {
  const waiting = world.callers.find(({ satisfied }) => !satisfied);
  if (waiting !== undefined) return waiting.waitsFor ?? "a client waits for its answer";
  const isStalled = (node: number): boolean => world.victims.get(node)?.disk.isStalled === true;
  const leader = cast.leader?.() ?? 0;
  if (cast.spareNodes > 0 && isStalled(leader)) return `node ${leader} leads, and its disk stands still`;
  return cast.unsettled((address) => world.isDue(address) && !isStalled(nodeOf(address)));
}

/**
 * Checks stability: a leader that a quorum hears is not replaced, not even by nodes that do not hear it. This is
 * checked when a partial partition remains, because it is difficult then, and only after nothing is chosen any more,
 * because copies of clients' messages may arrive late.
 */
export function* stayAtRest<Message, Entry extends Message, Delivery>(
  { stability, progressTicks }: Cast<Message, Entry, Delivery>,
  course: Course,
): Stretches {
  if (stability === undefined) return;
  const { clock } = course;
  const { ticks, mostChanges, leaderChanges, chosenThrough } = stability;
  const end = clock.now + progressTicks * tickMicroseconds;
  let chosen: number;
  let before: number;
  do {
    chosen = chosenThrough();
    before = leaderChanges();
    yield { until: clock.now + ticks * tickMicroseconds };
  } while (chosenThrough() > chosen && clock.now < end);
  const changes = leaderChanges() - before;
  if (changes > mostChanges) {
    course.report(
      "stability",
      `${changes} changes of leader in ${ticks} ticks, in which nothing changed but the leader`,
    );
  }
}
