/** Sends the commands and queries of one defined machine. */
import { encodeMachineCommand, encodeMachineQuery, encodeVersionQuery } from "@synod/machines/internal";
import { readOutcome, readPlainData, readQueryReply, readVersionReply, writePlainData } from "@synod/machines/internal";
import type { MachineDefinition, Outcome, RunningVersion, SeenAnswer } from "@synod/machines/internal";
import { ByteReader, ByteWriter } from "@synod/wire";
import { admit, lasting, type CallOptions, type QueryOptions } from "../base/admission.ts";
import { queryOptions, requireKnown } from "../base/known-options.ts";
import { leavable } from "../base/leavable.ts";
import { Cancelled, Closed, CommandRefused, Timeout } from "../errors.ts";
import type { Connection } from "../session/connection.ts";
import type { Asking } from "../session/queries.ts";

type Write = (call: ByteWriter) => void;

export class MachineCalls {
  readonly #machine: MachineDefinition;
  readonly #connection: Connection;
  /** Whether the cluster is known to run a version of the machine. It begins to, a moment after all members have it. */
  #isRunning = false;
  /** Each of these lets a call continue that waits for that. */
  readonly #waiting = new Set<() => void>();
  /** Resolves when the last call that waits for that has been sent, or has failed. */
  #lastWaiting: Promise<unknown> | undefined;

  constructor(machine: MachineDefinition, connection: Connection) {
    this.#machine = machine;
    this.#connection = connection;
  }

  async command(name: string, input: unknown, options?: CallOptions): Promise<unknown> {
    requireKnown(name, options, queryOptions);
    const { name: machine, errors } = this.#machine;
    const send = (write: Write, left?: CallOptions): Promise<Outcome> =>
      this.#connection.session.command(write, (reply) => readOutcome(reply, errors), left);
    return answerOf(
      await this.#onceRunning((call) => encodeMachineCommand(call, { machine, name, input }), send, options),
    );
  }

  async query(name: string, input: unknown, options?: QueryOptions): Promise<unknown> {
    requireKnown(name, options, queryOptions);
    return answerOf((await this.#ask(name, input, options)).outcome);
  }

  subscribe(name: string, input: unknown, options?: Pick<CallOptions, "signal">): AsyncGenerator<unknown, undefined> {
    requireKnown("subscribe", options, { signal: true });
    return leavable((signal) => this.#answers(name, copyOfInput(input), signal), options?.signal);
  }

  /** Resolves when the cluster runs at least this version. Rejects with the reason why it does not. */
  async requireVersion(minVersion: number, options?: CallOptions): Promise<void> {
    const { session, time } = this.#connection;
    const { name } = this.#machine;
    const until = time.now() + admit(options);
    let obstacle: RunningVersion["obstacle"];
    // The first question is no long poll, so that the obstacle is known before the deadline.
    for (let isPatient = false; obstacle?.isFinal !== true; isPatient = true) {
      try {
        const asking = { ...options, deadlineMs: Math.max(0, until - time.now()), isPatient };
        const running = await session.query(
          (query) => encodeVersionQuery(query, name, minVersion, isPatient),
          readVersionReply,
          asking,
        );
        if (running.version >= minVersion) return;
        obstacle = running.obstacle;
      } catch (failure) {
        if (failure instanceof CommandRefused) obstacle = { reason: noMachines, isFinal: true };
        else if (failure instanceof Timeout && obstacle !== undefined) break;
        else throw failure;
      }
    }
    const what = `${minVersion > 1 ? `version ${minVersion} of ` : ""}the machine ${name}`;
    throw new CommandRefused({ message: `the cluster does not run ${what}: ${obstacle?.reason}`, outcome: "refused" });
  }

  async *#answers(name: string, input: unknown, signal: AbortSignal): AsyncGenerator<unknown, void> {
    try {
      for (let seen: SeenAnswer | undefined; ;) {
        const reply = await this.#ask(name, input, { ...lasting(signal), isPatient: seen !== undefined }, seen);
        seen = reply;
        if (reply.outcome !== undefined) yield answerOf(reply.outcome);
      }
    } catch (failure) {
      if (!(failure instanceof Closed) && !(failure instanceof Cancelled && signal.aborted)) throw failure;
    }
  }

  #ask(name: string, input: unknown, options?: Asking, seen?: SeenAnswer): Promise<ReturnType<typeof readQueryReply>> {
    const { name: machine, errors } = this.#machine;
    return this.#onceRunning(
      (call) => encodeMachineQuery(call, { machine, name, input }, seen),
      (write, left) => this.#connection.session.query(write, (reply) => readQueryReply(reply, errors), left),
      options,
    );
  }

  /** Sends a call at once, or in the order of the calls when the cluster has begun to run the machine. */
  #onceRunning<Reply>(
    write: Write,
    send: (write: Write, options?: CallOptions) => Promise<Reply>,
    options?: CallOptions,
  ): Promise<Reply> {
    if (this.#isRunning && this.#lastWaiting === undefined) return send(write, options);
    const { time } = this.#connection;
    const until = time.now() + admit(options);
    // The caller may change its input as soon as this returns.
    const call = new ByteWriter();
    write(call);
    const running = this.#isRunning ? undefined : this.#untilRunning(options);
    const sent = Promise.all([running, this.#lastWaiting]).then(() => {
      const deadlineMs = Math.max(0, until - time.now());
      return { reply: send((writer) => writer.raw(call.view()), { ...options, deadlineMs }) };
    });
    const waiting = Promise.allSettled([sent, this.#lastWaiting]).then(() => {
      if (this.#lastWaiting === waiting) this.#lastWaiting = undefined;
    });
    this.#lastWaiting = waiting;
    return sent.then(({ reply }) => reply);
  }

  /** One answer counts for all calls. Otherwise a stale query would wait behind a call that needs a majority, beyond its deadline. */
  #untilRunning(options: CallOptions | undefined): Promise<void> {
    return new Promise((resolve, reject) => {
      this.#waiting.add(resolve);
      this.requireVersion(1, options).then(
        () => {
          this.#isRunning = true;
          for (const proceed of this.#waiting) proceed();
          this.#waiting.clear();
        },
        (failure: unknown) => {
          this.#waiting.delete(resolve);
          reject(failure);
        },
      );
    });
  }
}

const noMachines = "its nodes run a state machine in place of the store";

/** The caller may change its input as soon as `subscribe` returns. */
function copyOfInput(input: unknown): unknown {
  const copy = new ByteWriter();
  try {
    writePlainData(copy, input);
  } catch (failure) {
    if (!(failure instanceof TypeError)) throw failure;
    // The first answer rejects with this error.
    return input;
  }
  return readPlainData(new ByteReader(copy.view()));
}

function answerOf(outcome: Outcome | undefined): unknown {
  if (outcome !== undefined && "error" in outcome) throw outcome.error;
  return outcome?.answer;
}
