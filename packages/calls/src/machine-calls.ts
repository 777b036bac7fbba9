/** Sends the commands and queries of one defined machine. */
import {
  encodeCommand,
  encodeQuery,
  nothingKnown,
  readOutcome,
  readQueryReply,
  readyQuery,
} from "@synod/machines/internal";
import type { MachineDefinition, Outcome } from "@synod/machines/internal";
import { LimitError } from "@synod/replica";
import { callLimit } from "@synod/replica/internal";
import { copyOf } from "@synod/values/internal";
import { byteString, ByteReader, type ByteWriter } from "@synod/wire/internal";
import { lasting, type CallOptions, type QueryOptions } from "./admission.ts";
import { Cancelled, Closed } from "./errors.ts";
import { queryOptions, rejectUnknown, requireKnown } from "./known-options.ts";
import { leavable } from "./leavable.ts";
import type { MachineSession } from "./machine-session.ts";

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
    const { name: machine, version } = this.#machine;
    const write = (call: ByteWriter): void => encodeCommand(call, { machine, version, name, input });
    return rejectUnknown(name, options, queryOptions) ?? this.#session.command(write, this.#readAnswer, options);
  }

  query(name: string, input: unknown, options?: QueryOptions): Promise<unknown> {
    const { name: machine, version } = this.#machine;
    const write = (call: ByteWriter): void => encodeQuery(call, { machine, version, name, input });
    return rejectUnknown(name, options, queryOptions) ?? this.#session.query(write, this.#readQueryAnswer, options);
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
    const { name: machine, version } = this.#machine;
    let known = nothingKnown;
    let last = "";
    // Another executor gives the same answer another id.
    const readNews = (reply: ByteReader): { readonly answer: unknown } | undefined => {
      const { id, outcome } = readQueryReply(reply);
      const bytes = byteString(outcome);
      known = id;
      if (bytes === "" || bytes === last) return undefined;
      last = bytes;
      return { answer: this.#readAnswer(new ByteReader(outcome)) };
    };
    try {
      for (;;) {
        const write = (call: ByteWriter): void => encodeQuery(call, { machine, version, name, input }, known);
        const news = await this.#session.query(write, readNews, {
          ...lasting(signal),
          isLongPoll: known !== nothingKnown,
        });
        if (news !== undefined) yield news.answer;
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

export function answerOf(outcome: Outcome): unknown {
  if ("error" in outcome) throw outcome.error;
  return outcome.answer;
}
