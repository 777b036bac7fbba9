/** Tells the host which code of users runs, so that the next executor knows which step has ended this one. */
import { CallAborted } from "../defined/errors.ts";
import { stepKind, type Abort, type ExecutorHost, type Step } from "./turn.ts";

/** An aborted query also fails for those who ask the same just afterwards, such as its subscribers. */
const rememberedMs = 5000;

const noStep: Step = [stepKind.none, 0, 0];

export class Steps {
  readonly #host: ExecutorHost;
  #aborts: readonly Abort[] = [];
  #queriesFailUntilMs = 0;
  #present = noStep;

  constructor(host: ExecutorHost) {
    this.#host = host;
  }

  remember(aborts: readonly Abort[]): void {
    if (aborts.length === 0) return;
    this.#aborts = aborts;
    this.#queriesFailUntilMs = this.#host.nowMs() + rememberedMs;
  }

  /**
   * @param call such as "bid", or "migrate"
   * @throws CallAborted if this step has ended an executor, or runs out of stack; otherwise what `work` throws
   */
  run<Result>(step: Step, machine: string, call: string, work: () => Result): Result {
    const abort = this.#aborts.length === 0 ? undefined : this.#abortOf(step);
    if (abort !== undefined) throw new CallAborted({ machine, call, ...abort });
    const outer = this.#present;
    this.#enter(step);
    try {
      return work();
    } catch (failure) {
      if (!(failure instanceof RangeError) || failure.message !== "Maximum call stack size exceeded") throw failure;
      const frames = String(failure.stack).replace(/^.*\n/, "");
      throw new CallAborted({ machine, call, reason: "stack", detail: "it ran out of stack", frames });
    } finally {
      this.#enter(outer);
    }
  }

  #enter(step: Step): void {
    this.#present = step;
    this.#host.enter(step[0], step[1], step[2]);
  }

  #abortOf(step: Step): Abort | undefined {
    if (step[0] === stepKind.query && this.#host.nowMs() > this.#queriesFailUntilMs) return undefined;
    return this.#aborts.find((abort) => abort.step?.every((number, index) => number === step[index]));
  }
}
