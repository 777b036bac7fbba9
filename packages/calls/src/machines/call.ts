/** The call of a machine as a session sends it, for callers with promises and for routines alike. */
import { encodeCommand, encodeQuery, nothingKnown, readOutcome, readQueryReply } from "@synod/machines/internal";
import type { ErrorClasses, MachineDefinition, Outcome } from "@synod/machines/internal";
import { ByteReader, type ByteWriter } from "@synod/wire";
import { lasting } from "../options/admission.ts";
import type { MachineSession } from "./machine-session.ts";
import { answerTo, type Routine } from "../waiting/routine.ts";

type Callee = Pick<MachineDefinition, "name" | "version">;
type Encode = (call: ByteWriter) => void;

export function commandEncoder({ name: machine, version }: Callee, name: string, input: unknown): Encode {
  return (call) => encodeCommand(call, { machine, version, name, input });
}

/** @param known the id of the answer that a long poll has */
export function queryEncoder({ name: machine, version }: Callee, name: string, input: unknown, known?: number): Encode {
  return (call) => encodeQuery(call, { machine, version, name, input }, known);
}

/** Returns what the machine has returned, or throws what it has thrown. */
export function answerOf(outcome: Outcome): unknown {
  if ("error" in outcome) throw outcome.error;
  return outcome.answer;
}

/** Follows the answer of one query. */
export class LongPoll {
  readonly #session: Pick<MachineSession, "submitQuery">;
  readonly #encoder: (known: number) => Encode;
  readonly #errors: ErrorClasses | undefined;
  #known = nothingKnown;

  constructor(
    session: Pick<MachineSession, "submitQuery">,
    query: { readonly machine: Callee; readonly name: string; readonly input: unknown },
    errors?: ErrorClasses,
  ) {
    this.#session = session;
    this.#encoder = (known) => queryEncoder(query.machine, query.name, query.input, known);
    this.#errors = errors;
  }

  /**
   * The first call gives the present outcome, and each further one waits for another. Undefined if the poll ends without news.
   *
   * @param isNew can refuse an outcome by its bytes, before they are decoded
   */
  next(signal: AbortSignal, isNew?: (outcome: Uint8Array) => boolean): Routine<Outcome | undefined> {
    const read = (reply: ByteReader): Outcome | undefined => {
      const { id, outcome } = readQueryReply(reply);
      this.#known = id;
      if (outcome.length === 0 || isNew?.(outcome) === false) return undefined;
      return readOutcome(new ByteReader(outcome), this.#errors);
    };
    const encode = this.#encoder(this.#known);
    const options = { ...lasting(signal), isLongPoll: this.#known !== nothingKnown };
    return answerTo((resolve, reject) => this.#session.submitQuery(encode, read, resolve, reject, options));
  }
}
