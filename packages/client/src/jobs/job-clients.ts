/** The queues and schedules of one cluster object. */
import { queues, schedules } from "@synod/machines/internal";
import { setImmediate } from "node:timers";
import type { MachineClients } from "../machines/machine-clients.ts";
import type { Connection } from "../session/connection.ts";
import type { Link } from "./link.ts";
import { Queue, type QueueOptions } from "./queue.ts";
import { startSchedule, type Schedule, type ScheduledRun, type ScheduleOptions } from "./schedule.ts";

/** The members of a connection that these clients use. */
export interface JobConnection extends Pick<Connection, "time" | "generation" | "isClosed"> {
  readonly session: { stayAtLeader(): Link["session"] };
}

export class JobClients {
  readonly #machines: MachineClients;
  readonly #connect: () => JobConnection;
  readonly #leaseMs: number | undefined;
  #link: Link | undefined;

  constructor(machines: MachineClients, connect: () => JobConnection, leaseMs?: number) {
    this.#machines = machines;
    this.#connect = connect;
    this.#leaseMs = leaseMs;
  }

  queue<Data, Input>(name: string, options?: QueueOptions<Data, Input>): Queue<Data, Input> {
    return new Queue(this.#machines.of(queues), () => this.#linked(), name, options);
  }

  async schedule(name: string, options: ScheduleOptions, handler: (run: ScheduledRun) => unknown): Promise<Schedule> {
    return startSchedule(this.#machines.of(schedules), this.#linked(), name, options, handler);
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
      generation,
      leaseMs: this.#leaseMs,
      soon: (run) => void setImmediate(run),
    };
    return this.#link;
  }
}
