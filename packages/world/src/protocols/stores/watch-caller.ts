/**
 * A client that watches keys, slowly or fast. Sometimes its process ends, and the next one continues where it stopped.
 */
import { ChangesMissed, nextOf, run } from "@synod/calls/internal";
import type { Told, watch } from "@synod/client/internal/routines";
import { byteString } from "@synod/wire/internal";
import type { WatchChecker } from "../../check/watches.ts";
import { ProcessCaller, type ProcessCallerOptions } from "./process-caller.ts";

export interface WatchCallerOptions extends ProcessCallerOptions {
  readonly prefix: string;
  readonly newChecker: (who: string, prefix: string) => WatchChecker;
  readonly watch: typeof watch;
  readonly reached: (name: string) => void;
}

/** The longest pause after a change, in milliseconds. */
const paces: readonly number[] = [0, 0, 10, 300];

export class WatchCaller extends ProcessCaller {
  readonly #options: WatchCallerOptions;
  readonly #checker: WatchChecker;
  readonly #pace: number;
  /** The revision of the last change that it received. */
  #revision: number | undefined;

  constructor(options: WatchCallerOptions) {
    super(options);
    this.#options = options;
    this.#checker = options.newChecker(this.name, options.prefix);
    this.#pace = options.surroundings.randomness.pick(paces);
  }

  get satisfied(): boolean {
    return this.isFinishing && this.#checker.unknown === undefined;
  }

  get waitsFor(): string {
    return `${this.name} is not told what ${JSON.stringify(this.#checker.unknown)} holds`;
  }

  begin(): void {
    this.#watch();
  }

  #watch(): void {
    const { prefix, reached } = this.#options;
    const from = this.#revision;
    this.#checker.begins(from);
    const stream = this.#options.watch(this.process.session, prefix, { from });
    const next = (): void =>
      run(
        nextOf(stream),
        (told) => {
          if (told === undefined) throw new Error("a watch ends, and its client goes on");
          this.#hears(told, next);
        },
        (failure) => {
          // The store must have reached every revision that it reported.
          if (!(failure instanceof ChangesMissed) || failure.reached !== undefined) throw failure;
          reached("changes-missed");
          this.#revision = undefined;
          this.#watch();
        },
      );
    next();
  }

  #hears({ key, value, revision }: Told, next: () => void): void {
    const { randomness, manners, struck } = this.surroundings;
    this.#options.reached("changes-told");
    this.#checker.hears({ key: byteString(key), value: value && byteString(value), revision });
    this.#revision = revision;
    if (!this.isFinishing && randomness.chance(manners.departure)) {
      struck("departure");
      this.startAnew();
      // A client that has not stored its revision reads all keys again.
      if (randomness.chance(0.5)) this.#revision = undefined;
      this.#watch();
    } else this.after(randomness.integer(0, this.isFinishing ? 0 : this.#pace), next);
  }
}
