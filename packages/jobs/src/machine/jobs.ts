/** The queues that one command changes. A permit that one job gives back may go to a job of another queue. */
import { Leases } from "../tasks/leases.ts";
import { Limiters } from "../tasks/limiters.ts";
import type { LineContext } from "../tasks/line.ts";
import { JobLine, type JobHost, type QueueTables } from "./job-line.ts";

export const queuesName = "synod/queues";

export class Jobs implements JobHost {
  readonly tables: QueueTables;
  readonly context: LineContext;
  readonly leases: Leases;
  readonly limiters: Limiters;
  readonly #lines = new Map<string, JobLine>();

  private constructor(tables: QueueTables, context: LineContext) {
    this.tables = tables;
    this.context = context;
    this.leases = new Leases(tables, context);
    this.limiters = new Limiters(tables, context, {
      machine: queuesName,
      resume: ({ queue, id }, change) => this.lineOf(queue).goOn(id, change),
    });
  }

  /** Makes a command of a function that changes jobs. */
  static command<Input, Answer>(
    change: (jobs: Jobs, input: Input) => Answer,
  ): (tables: QueueTables, input: Input, context: LineContext) => Answer {
    return (tables, input, context) => {
      const jobs = new Jobs(tables, context);
      const answer = change(jobs, input);
      jobs.limiters.admit();
      for (const line of jobs.#lines.values()) line.save();
      jobs.leases.save();
      jobs.limiters.save();
      return answer;
    };
  }

  lineOf(name: string): JobLine {
    const line = this.#lines.get(name) ?? new JobLine(this, name);
    this.#lines.set(name, line);
    return line;
  }
}
