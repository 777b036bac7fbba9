/** Machines, queues, schedules and workflows for unit tests: the real executor and clients in the test's thread, with a clock that it advances. */
import { type CallOptions, requireKnown, Closed, type ClientOf } from "@synod/calls/internal";
import { faultOfNames, isDefinitions, TestNode } from "@synod/executor/internal";
import { jobLimits } from "@synod/jobs/internal";
import type {
  Queue,
  QueueOptions,
  Schedule,
  ScheduleHandler,
  ScheduleInput,
  ScheduleOptions,
} from "@synod/jobs/internal/worker";
import { requireWhole, type MachineDefinition } from "@synod/machines/internal";
import type { WorkflowOf } from "@synod/workflows/internal/worker";
import { builtInMachines } from "@synod/workflows/internal";
import { setImmediate } from "node:timers";
import { Inspector } from "../inspection/inspector.ts";
import { JobClients } from "../machines/job-clients.ts";
import { MachineClients } from "../machines/machine-clients.ts";
import { TestSession } from "./test-session.ts";
import { TestTime } from "./test-time.ts";

export interface TestClusterOptions {
  readonly machines?: readonly MachineDefinition[] | undefined;
  /** The time at which the clock begins, in milliseconds since 1970; the present time by default. */
  readonly now?: number | undefined;
  /** What the objects of machines may take, and also what tables, timers, jobs and runs may take; no limit by default. */
  readonly quotaBytes?: number | undefined;
}

/**
 * A stand-in for a cluster that has only machines, queues, schedules and workflows. It needs no thread, file or port.
 *
 * @example
 * await using cluster = testCluster({ machines: [seats] });
 * await cluster.clientOf(seats).hold("A1");
 * await cluster.advance(10 * 60_000);
 */
export function testCluster(options: TestClusterOptions = {}): TestCluster {
  return new TestCluster(options);
}

/** No worker dies here, so leases are as long as possible. The clock still stops often enough for workers to extend them. */
const leaseMs = jobLimits.durationMs;
const maxStepMs = leaseMs / 10;
/** A worker needs two turns of the event loop between an answer and its next call. The others are for handlers. */
const quietTurns = 4;
const maxFailures = 10;

export class TestCluster implements AsyncDisposable {
  readonly #time: TestTime;
  readonly #node: TestNode;
  readonly #session: TestSession;
  readonly #machines: MachineClients;
  readonly #jobs: JobClients;
  #code: readonly MachineDefinition[];
  #wantsTurn = false;
  /** A replay takes a turn of the event loop for each step, without any call. */
  #hasWork = false;
  #timerAtMs = Infinity;
  /** Failures that no caller has got. */
  readonly #failures: string[] = [];
  #isAdvancing = false;
  #isClosed = false;

  constructor(options: TestClusterOptions) {
    requireKnown("testCluster", options, { machines: true, now: true, quotaBytes: true });
    const { machines = [], now = Date.now(), quotaBytes = Number.MAX_SAFE_INTEGER } = options;
    requireWhole("now", now, 0, Number.MAX_SAFE_INTEGER);
    requireWhole("quotaBytes", quotaBytes, 1, Number.MAX_SAFE_INTEGER);
    this.#code = checked(machines);
    this.#time = new TestTime(now);
    this.#node = new TestNode(
      builtInMachines,
      machines,
      { wallClock: this.#time.now, nowMs: this.#time.now },
      quotaBytes,
    );
    this.#session = new TestSession(this.#node, () => this.#wake());
    const isClosed = (): boolean => this.#isClosed;
    const allow = (): void => undefined;
    const connection = {
      session: this.#session,
      time: this.#time,
      generation: undefined,
      requireLeader: allow,
      requireAdministration: allow,
      get isClosed() {
        return isClosed();
      },
    };
    this.#machines = new MachineClients(() => connection);
    const soon = (run: () => void): void => {
      this.#hasWork = true;
      setImmediate(run);
    };
    this.#jobs = new JobClients(this.#machines, () => connection, { leaseMs, abortMs: 0, paceMs: 0, soon });
  }

  /** The `now` of commands and queries. Only `advance` changes it. */
  get now(): number {
    return this.#time.now();
  }

  clientOf<Machine extends MachineDefinition>(machine: Machine): ClientOf<Machine> {
    return this.#machines.of(machine);
  }

  queue<Data, Input = Data>(name: string, options?: QueueOptions<Data, Input>): Queue<Data, Input> {
    return this.#jobs.queue(name, options);
  }

  schedule<Input = never>(
    name: string,
    options: ScheduleOptions & ScheduleInput<NoInfer<Input>>,
    handler: ScheduleHandler<Input>,
  ): Promise<Schedule> {
    return this.#jobs.schedule(name, options, handler);
  }

  /** Removes a schedule for all instances. Resolves with false if there is none with this name. */
  removeSchedule(name: string, options?: CallOptions): Promise<boolean> {
    return this.#jobs.removeSchedule(name, options);
  }

  get workflow(): WorkflowOf {
    return this.#jobs.workflow;
  }

  /** It has no locks and no nodes. */
  inspect(): Inspector {
    return new Inspector(this.#machines);
  }

  removeMachine(name: string, options?: CallOptions): Promise<boolean> {
    return this.#machines.remove(name, options);
  }

  /**
   * Moves the clock, and runs timers, jobs, schedules and workflows in the order of their times. At each of these times, it waits for all
   * handlers that need no real time or I/O. `advance(0)` does only that.
   *
   * Rejects if a timer has failed; that timer is a dead letter, and the test can go on.
   */
  async advance(durationMs: number): Promise<void> {
    requireWhole("advance", durationMs, 0, Number.MAX_SAFE_INTEGER - this.now);
    if (this.#isClosed) throw new Closed();
    if (this.#isAdvancing) throw new TypeError("advance: the clock is already moving; await the earlier call");
    this.#isAdvancing = true;
    const endMs = this.now + durationMs;
    await this.#settled();
    while (this.now < endMs && !this.#isClosed) {
      this.#time.moveTo(Math.ceil(Math.min(endMs, this.#timerAtMs, this.#time.stopsAtMs, this.now + maxStepMs)));
      this.#wake();
      await this.#settled();
    }
    this.#isAdvancing = false;
    this.#reportFailures();
  }

  /**
   * Loads the stored data again, as a deploy does; with `machines`, into other code. Clients and workers continue. Rejects if a
   * machine cannot migrate.
   */
  async restart(options: Pick<TestClusterOptions, "machines"> = {}): Promise<void> {
    requireKnown("restart", options, { machines: true });
    if (this.#isClosed) throw new Closed();
    this.#code = checked(options.machines ?? this.#code);
    this.#node.restart(this.#code);
    this.#session.askAgain();
    this.#wake();
    const ready = Promise.all(this.#code.map((machine) => this.#machines.callsOf(machine).ready()));
    await ready.finally(() => this.#settled().then(() => this.#reportFailures()));
  }

  /** Ends calls, subscriptions, workers and schedules. Rejects if a timer has failed since the last `advance`. */
  async close(): Promise<void> {
    this.#isClosed = true;
    this.#session.close();
    // Workers and schedules notice it at their next tick, and tell their handlers.
    this.#time.runAll();
    this.#reportFailures();
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }

  #wake(): void {
    if (!this.#wantsTurn) setImmediate(() => this.#turn());
    this.#wantsTurn = true;
  }

  #turn(): void {
    this.#wantsTurn = false;
    if (this.#isClosed) return;
    const { wakeInMs, notices } = this.#session.turn(this.now);
    this.#timerAtMs = this.now + wakeInMs;
    this.#failures.push(...notices.slice(0, maxFailures - this.#failures.length));
    if (wakeInMs === 0 || this.#session.isBusy) this.#wake();
  }

  async #settled(): Promise<void> {
    for (let quiet = 0; quiet < quietTurns; quiet = this.#wantsTurn || this.#hasWork ? 0 : quiet + 1) {
      this.#hasWork = false;
      await new Promise((resolve) => setImmediate(resolve));
    }
  }

  #reportFailures(): void {
    if (this.#failures.length > 0) throw new Error(this.#failures.splice(0).join("\n"));
  }
}

function checked(machines: readonly MachineDefinition[]): readonly MachineDefinition[] {
  if (!isDefinitions(machines)) {
    throw new TypeError("machines: expected a list of results of defineMachine");
  }
  const fault = faultOfNames(builtInMachines, machines);
  if (fault !== undefined) throw new TypeError(`machines: ${fault}`);
  return machines;
}
