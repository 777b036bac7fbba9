/** What producers and instances of a service have in common: they reach the cluster as the real client does. */
import type { Link } from "@synod/calls/internal";
import type { Session } from "@synod/client";
import { ProcessCaller, type ProcessCallerOptions } from "../protocols/stores/process-caller.ts";
import type { LimitChecker } from "./limit-checker.ts";
import type { QueueChecker } from "./queue-checker.ts";

export const queueName = "jobs";

export interface JobCallerOptions extends ProcessCallerOptions {
  /** Tells the checkers of the log about the commands of a session. */
  readonly watched: (session: Session) => Link["session"];
  readonly queue: QueueChecker;
  readonly limits: LimitChecker;
  /** The true wall clock, in milliseconds. */
  readonly now: () => number;
  readonly reached: (name: string) => void;
}

export abstract class JobCaller extends ProcessCaller {
  readonly #watched: JobCallerOptions["watched"];
  /** The number by which the cluster knows the present process. */
  protected instance = this.#randomId();

  constructor(options: Omit<JobCallerOptions, "queue">) {
    super(options);
    this.#watched = options.watched;
  }

  protected override startAnew(): void {
    super.startAnew();
    this.instance = this.#randomId();
  }

  /**
   * The link of the present process.
   *
   * @param sends called for each command; the function that it returns is called when the command is answered
   */
  protected link(sends?: () => () => void): Link {
    const { process } = this;
    const session = this.#watched(process.session.stayAtLeader());
    const link: Link = {
      session: {
        submitQuery: session.submitQuery,
        submitCommand(encode, decode, resolve, reject, options) {
          const answered = sends?.();
          const take: typeof resolve = (answer) => {
            // A process that has ended learns nothing.
            if (process.isOver) return;
            answered?.();
            resolve(answer);
          };
          session.submitCommand(encode, decode, take, reject, options);
        },
      },
      time: process.time,
      isClosed: () => false,
      instance: this.instance,
      randomId: () => this.#randomId(),
      soon: (run) => this.surroundings.after(0, () => process.isOver || run()),
    };
    return link;
  }

  #randomId(): number {
    return this.surroundings.randomness.integer(1, 2 ** 31);
  }
}
