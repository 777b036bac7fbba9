/** Sends the commands and queries of one defined machine, with promises. */
import { readOutcome, readyQuery, type MachineDefinition } from "@synod/machines/internal";
import { LimitError } from "@synod/replica";
import { callLimit } from "@synod/replica/internal";
import { copyOf } from "@synod/values/internal";
import { byteString, type ByteReader } from "@synod/wire/internal";
import type { CallOptions, QueryOptions } from "../options/admission.ts";
import { Cancelled, Closed } from "../errors/errors.ts";
import { queryOptions, rejectUnknown, requireKnown } from "../options/known-options.ts";
import { leavable } from "../waiting/leavable.ts";
import { answerOf, commandEncoder, LongPoll, queryEncoder } from "./call.ts";
import type { MachineSession } from "./machine-session.ts";
import { promiseOf } from "../waiting/routine.ts";

/** What a caller must know of a machine. */
export type CalledMachine = Pick<MachineDefinition, "name" | "version" | "errors">;

export class MachineCalls {
  readonly #machine: CalledMachine;
  readonly #session: MachineSession;

  constructor(machine: CalledMachine, session: MachineSession) {
    this.#machine = machine;
    this.#session = session;
  }

  command(name: string, input: unknown, options?: CallOptions): Promise<unknown> {
    const encode = commandEncoder(this.#machine, name, input);
    return rejectUnknown(name, options, queryOptions) ?? this.#session.command(encode, this.#readAnswer, options);
  }

  query(name: string, input: unknown, options?: QueryOptions): Promise<unknown> {
    const encode = queryEncoder(this.#machine, name, input);
    return rejectUnknown(name, options, queryOptions) ?? this.#session.query(encode, this.#readQueryAnswer, options);
  }

  subscribe(name: string, input: unknown, options?: Pick<CallOptions, "signal">): AsyncGenerator<unknown, undefined> {
    requireKnown("subscribe", options, { signal: true });
    const copy = copyOfInput(input);
    return leavable((signal) => this.#answers(name, copy, signal), options?.signal);
  }

  /** Resolves when the cluster runs at least this version. Rejects with the reason why it cannot. */
  async ready(options?: CallOptions): Promise<void> {
    await this.query(readyQuery, undefined, options);
  }

  readonly #readAnswer = (reply: ByteReader): unknown => answerOf(readOutcome(reply, this.#machine.errors));

  readonly #readQueryAnswer = (reply: ByteReader): unknown => (reply.integer("id"), this.#readAnswer(reply));

  async *#answers(name: string, input: unknown, signal: AbortSignal): AsyncGenerator<unknown, void> {
    const machine = this.#machine;
    const poll = new LongPoll(this.#session, { machine, name, input }, machine.errors);
    let last = "";
    // Another executor gives the same answer another id.
    const isNew = (outcome: Uint8Array): boolean => {
      const before = last;
      last = byteString(outcome);
      return last !== before;
    };
    try {
      for (;;) {
        const outcome = await promiseOf(poll.next(signal, isNew));
        if (outcome !== undefined) yield answerOf(outcome);
      }
    } catch (failure) {
      if (!(failure instanceof Closed) && !(failure instanceof Cancelled && signal.aborted)) throw failure;
    }
  }
}

/** The caller may change its input as soon as `subscribe` returns. */
function copyOfInput(input: unknown): unknown {
  try {
    return copyOf(input, callLimit);
  } catch (failure) {
    if (!(failure instanceof TypeError || failure instanceof LimitError)) throw failure;
    // The first answer rejects with this error.
    return input;
  }
}
