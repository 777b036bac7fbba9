/** A client that adds jobs, some with delays and some with the ids of others. At the end, it waits until the queue is empty. */
import { command, run, until, type Routine } from "@synod/calls/internal";
import { queues } from "@synod/jobs/internal";
import { JobCaller, queueName as queue, type JobCallerOptions } from "./job-caller.ts";
import type { Addition } from "./queue-checker.ts";

const never = new AbortController().signal;
/** Ids are kept for longer than a run lasts. */
const limits = { keepIdMs: 86_400_000 };
/** The number of jobs in a run stays small, so that the workers can finish them soon after the faults. */
const maxJobs = 30;

export class Producer extends JobCaller {
  /** The number of attempts of each dead letter by its data; undefined until no other job is left. */
  dead: ReadonlyMap<string, number> | undefined;
  readonly #options: JobCallerOptions;
  #hasBegun = false;
  #added = 0;
  #unanswered = 0;
  /** Calls fail if their session expires. */
  #failed = 0;

  constructor(options: JobCallerOptions) {
    super(options);
    this.#options = options;
  }

  get satisfied(): boolean {
    return this.dead !== undefined;
  }

  get waitsFor(): string {
    return `${this.name} waits until all jobs are completed or dead`;
  }

  begin(): void {
    if (!this.#hasBegun) this.#produce();
    this.#hasBegun = true;
  }

  #produce(): void {
    const { randomness } = this.surroundings;
    const again = (): void => this.after(randomness.integer(0, 400), () => this.#produce());
    if (this.isFinishing && this.#unanswered === 0) return run(this.#drain(), () => undefined, again);
    const answered = (): void => void (this.#unanswered -= 1);
    for (
      let left = randomness.integer(1, 4);
      left > 0 && !this.isFinishing && this.#added - this.#failed < maxJobs;
      left--
    ) {
      this.#unanswered += 1;
      run(this.#add(), answered, () => {
        this.#failed += 1;
        answered();
      });
    }
    again();
  }

  *#add(): Routine<void> {
    const { randomness } = this.surroundings;
    const data = `job ${++this.#added}`;
    const sharesId = randomness.chance(0.3);
    const job = {
      id: sharesId ? `shared ${randomness.integer(1, 4)}` : data,
      data,
      key: randomness.chance(0.5) ? randomness.pick(["one", "other"]) : undefined,
      delayMs: randomness.pick([0, 0, 0, 100, 700]),
      attempts: randomness.integer(1, 4),
      backoffMs: randomness.pick([0, 20, 150]),
      ...this.#options.limits.draw("job"),
    };
    const added: Addition = { ...job, calledAt: this.#options.now(), outcome: "unknown" };
    this.#options.queue.adds(added);
    const input = { queue, ...job, ...limits, ...(sharesId ? {} : { keepIdMs: randomness.pick([0, 50]) }) };
    added.outcome = (yield* command(this.link(), queues, "add", input, never)) ? "added" : "duplicate";
    added.answeredAt = this.#options.now();
    this.#options.reached(added.outcome === "added" ? "jobs-added" : "jobs-duplicate");
  }

  *#drain(): Routine<void> {
    const link = this.link();
    const counts = { machine: queues, name: "counts", input: queue } as const;
    yield* until(link, counts, ({ waiting, delayed, active }) => waiting + delayed + active === 0 || undefined, never);
    const letters = { machine: queues, name: "page", input: { queue, stage: "dead" } } as const;
    const page = yield* until(link, letters, (answer) => answer, never);
    if (page.jobs.length > 0) this.#options.reached("jobs-dead");
    this.dead = new Map(page.jobs.map(({ data, attempt }) => [data, attempt]));
  }
}
