/** A client that subscribes to a query of a machine, with the long polls of the real client. Its answers must never go back. */
import { CommandRefused, SessionExpired, answerTo, pause, run, type Routine } from "@synod/calls/internal";
import { encodeQuery, nothingKnown, readOutcome, type MachineCall } from "@synod/machines/internal";
import { ByteWriter, type ByteReader } from "@synod/wire";
import type { Setting } from "../protocol.ts";
import { ProcessCaller, type ProcessCallerOptions } from "../protocols/stores/process-caller.ts";
import type { Executions } from "./executions.ts";

export interface SubscriberOptions extends ProcessCallerOptions, Pick<Setting, "report" | "reached"> {
  readonly query: MachineCall;
  readonly statesOf: Executions["statesOf"];
}

export class Subscriber extends ProcessCaller {
  /** The last one that it has got. */
  answer: unknown;
  readonly #options: SubscriberOptions;
  #hasBegun = false;
  #known = nothingKnown;
  /** The earliest state that explains its answers. */
  #state = 0;

  constructor(options: SubscriberOptions) {
    super(options);
    this.#options = options;
  }

  get satisfied(): boolean {
    return this.isFinishing && this.#known !== nothingKnown;
  }

  get waitsFor(): string {
    return `${this.name} waits for the first answer of its subscription`;
  }

  begin(): void {
    if (!this.#hasBegun) this.#subscribe();
    this.#hasBegun = true;
  }

  #subscribe(): void {
    run(
      this.#follow(),
      () => undefined,
      (failure) => {
        // No running node has had the code.
        if (!(failure instanceof CommandRefused || failure instanceof SessionExpired)) throw failure;
        this.after(50, () => this.#subscribe());
      },
    );
  }

  *#follow(): Routine<void> {
    const session = this.process.session.stayAtLeader();
    for (;;) {
      const query = new ByteWriter(64);
      encodeQuery(query, this.#options.query, this.#known);
      const options = { deadlineMs: Infinity, isLongPoll: this.#known !== nothingKnown };
      const read = (reply: ByteReader): void => this.#read(query.view(), reply);
      yield* answerTo((...settle) => session.submitQuery((call) => call.raw(query.view()), read, ...settle, options));
      if (this.surroundings.randomness.chance(0.5)) yield* pause(this.process, 30, undefined);
    }
  }

  #read(query: Uint8Array, reply: ByteReader): void {
    const { statesOf, report, reached } = this.#options;
    const states = statesOf(query, reply.source.subarray(reply.offset, reply.endOffset));
    const state = Math.min(...states.filter((each) => each >= this.#state));
    if (state === Infinity) report("watches", `the subscription of ${this.name} goes back behind batch ${this.#state}`);
    this.#state = state;
    this.#known = reply.integer("id");
    if (reply.remaining === 0) return;
    const outcome = readOutcome(reply);
    this.answer = "answer" in outcome ? outcome.answer : outcome.error;
    reached.count("subscriptions-answered");
  }
}
