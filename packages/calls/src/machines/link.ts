/** What workers and schedules need of a cluster. It consists of routines, so that the simulator runs the same code as programs. */
import { readOutcome } from "@synod/machines/internal";
import type { AnswerOf, InputOf, MachineDefinition, Outcome } from "@synod/machines/internal";
import { lasting } from "../options/admission.ts";
import { answerOf, commandEncoder, LongPoll } from "./call.ts";
import type { MachineSession } from "./machine-session.ts";
import { answerTo, type Routine } from "../waiting/routine.ts";
import type { Time } from "../waiting/time.ts";

export interface Link {
  readonly session: Pick<MachineSession, "submitCommand" | "submitQuery">;
  readonly time: Time;
  readonly isClosed: () => boolean;
  /** A random number for the process. All its jobs and runs die together. */
  readonly instance: number;
  /** Returns a random whole number below 2 ** 52. */
  readonly randomId: () => number;
  /** Keeps the leases of the instance while its event loop is blocked, until the returned function is called. */
  readonly keepAlive?: (() => () => void) | undefined;
  /** Changes when the cluster is restored or recovered. Missing if a worker cannot outlive its cluster. */
  readonly generation?: (() => number | undefined) | undefined;
  /** Replaces the timeouts of workers where none can die, so that a test's clock need not stop for each extension. */
  readonly leaseMs?: number | undefined;
  /** Replaces the time for which a clean-up waits for aborted steps, where no clock moves by itself. */
  readonly abortMs?: number | undefined;
  /** Replaces the time for which emitted values are collected, for the same reason. */
  readonly paceMs?: number | undefined;
  /** Calls back after the work that is ready now, so that one command reports all jobs that end together. */
  readonly soon: (run: () => void) => void;
}

/** How long a worker or schedule waits after a failed call. */
export const pauseMs = 1000;

/**
 * Sends a command without a deadline. The session repeats it until it is answered, and runs it once. So the caller learns what
 * it was given, also after a failover.
 */
export function* command<Machine extends MachineDefinition, Name extends keyof Machine["commands"] & string>(
  { session }: Link,
  machine: Machine,
  name: Name,
  input: InputOf<Machine["commands"][Name], undefined>[0],
  signal: AbortSignal,
): Routine<AnswerOf<Machine["commands"][Name]>> {
  const encode = commandEncoder(machine, name, input);
  const outcome = yield* answerTo<Outcome>((resolve, reject) =>
    session.submitCommand(encode, readOutcome, resolve, reject, lasting(signal)),
  );
  return typedAnswerOf(outcome);
}

/** Asks for the present answer of a query, and then waits with long polls until `select` returns something for it. */
export function* until<Machine extends MachineDefinition, Name extends keyof Machine["queries"] & string, Selected>(
  { session }: Link,
  query: {
    readonly machine: Machine;
    readonly name: Name;
    readonly input: InputOf<Machine["queries"][Name], undefined>[0];
  },
  select: (answer: AnswerOf<Machine["queries"][Name]>) => Selected | undefined,
  signal: AbortSignal,
): Routine<Selected> {
  const poll = new LongPoll(session, query);
  for (;;) {
    const outcome = yield* poll.next(signal);
    const selected = outcome && select(typedAnswerOf(outcome));
    if (selected !== undefined) return selected;
  }
}

/** For the loops of workers and schedules, which handle every failure of a call. */
export function rethrow(failure: unknown): never {
  throw failure;
}

function typedAnswerOf<Answer>(outcome: Outcome): Answer {
  // The executor has run the function from which the type is inferred.
  return answerOf(outcome) as Answer;
}
