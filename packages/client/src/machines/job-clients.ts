/** The queues, schedules and workflows of one cluster object. */
import { passed, promiseOf, type CallOptions, type Link } from "@synod/calls/internal";
import { queues, schedules } from "@synod/jobs/internal";
import { closeDeadlineOf, Queue, startSchedule } from "@synod/jobs/internal/worker";
import type { QueueOptions, Schedule, ScheduleHandler, ScheduleOptions } from "@synod/jobs/internal/worker";
import { requireText } from "@synod/machines/internal";
import { workflowLimits, workflows } from "@synod/workflows/internal";
import { WorkflowRunner, definitionOf, Workflow } from "@synod/workflows/internal/worker";
import type { Definition, WorkflowOptions, WorkflowOf } from "@synod/workflows/internal/worker";
import { setImmediate } from "node:timers";
import type { Connection } from "../session/connection.ts";
import type { MachineClients } from "./machine-clients.ts";

/** The members of a connection that these clients use. */
export interface JobConnection extends Pick<Connection, "time" | "generation" | "isClosed"> {
  readonly session: { stayAtLeader(): Link["session"] };
}

type Overrides = Partial<Pick<Link, "leaseMs" | "abortMs" | "paceMs" | "soon" | "keepAlive">>;

/** After their last steps, a cluster that closes waits this long for its runs to be handed over. Otherwise their leases expire. */
const handOverMs = 1000;

const randomId = (): number => Math.floor(Math.random() * 2 ** 52);
/** Stands for this process. */
export const instance = randomId();

export class JobClients {
  readonly #machines: MachineClients;
  readonly #connect: () => JobConnection;
  readonly #overrides: Overrides;
  readonly #runners = new Set<WorkflowRunner>();
  #link: Link | undefined;

  constructor(machines: MachineClients, connect: () => JobConnection, overrides: Overrides = {}) {
    this.#machines = machines;
    this.#connect = connect;
    this.#overrides = overrides;
  }

  queue<Data, Input>(name: string, options?: QueueOptions<Data, Input>): Queue<Data, Input> {
    return new Queue(this.#machines.of(queues), () => this.#linked(), name, options);
  }

  async schedule(name: string, options: ScheduleOptions, handler: ScheduleHandler): Promise<Schedule> {
    return startSchedule(this.#machines.of(schedules), this.#linked(), name, options, handler);
  }

  async removeSchedule(name: string, options?: CallOptions): Promise<boolean> {
    return this.#machines.of(schedules).remove(name, options);
  }

  // The types of a workflow follow from its function and schemas.
  readonly workflow = this.#workflow.bind(this) as WorkflowOf;

  /** Gives the runs of this instance to the others, before the cluster is closed. Undefined if it defines no workflow. */
  handOver(): Promise<void> | undefined {
    if (this.#runners.size === 0) return undefined;
    const over = new AbortController();
    const runners = [...this.#runners];
    const closed = Promise.all(runners.map((runner) => this.#close(runner, closeDeadlineOf(undefined))));
    return Promise.race([closed, this.#idle(runners, over.signal)]).then(() => over.abort());
  }

  /** Resolves when the runners have had no attempts for a whole `handOverMs`. */
  async #idle(runners: readonly WorkflowRunner[], signal: AbortSignal): Promise<void> {
    for (let wasBusy = true; wasBusy && !signal.aborted;) {
      wasBusy = runners.some(({ hasAttempts }) => hasAttempts);
      await passed(handOverMs, this.#linked().time, signal);
    }
  }

  #workflow(name: string, ...rest: [] | [perform: Definition["perform"], options?: WorkflowOptions]): Workflow {
    requireText("workflow", name, workflowLimits.nameLength);
    const client = this.#machines.of(workflows);
    if (rest.length === 0) return new Workflow(client, name);
    const definition = definitionOf(name, ...rest);
    const runner = new WorkflowRunner(this.#linked(), definition);
    this.#runners.add(runner);
    return new Workflow(client, name, { definition, runner, close: (deadlineMs) => this.#close(runner, deadlineMs) });
  }

  async #close(runner: WorkflowRunner, deadlineMs: number): Promise<void> {
    await promiseOf(runner.close(deadlineMs));
    this.#runners.delete(runner);
  }

  /** Workers and schedules share a session of their own, so that their commands do not wait behind many new jobs. */
  #linked(): Link {
    if (this.#link !== undefined) return this.#link;
    const connection = this.#connect();
    const { session, time, generation } = connection;
    this.#link = {
      session: session.stayAtLeader(),
      time,
      isClosed: () => connection.isClosed,
      instance,
      randomId,
      generation,
      soon: (run) => void setImmediate(run),
      ...this.#overrides,
    };
    return this.#link;
  }
}
