/** The calls that simulated clients make of a defined machine, and the check that their answers are linearizable. */
import type { AnswerOf, InputOf, NamesOf, SchemaOf } from "@synod/client/internal";
import type { HistoryEvent } from "@synod/linearizability";
import { encodeCommand, encodeQuery, readOutcome, readQueryReply } from "@synod/machines/internal";
import type { MachineDefinition } from "@synod/machines/internal";
import { ByteWriter, crc32c, type ByteReader } from "@synod/wire";
import type { Randomness } from "../base/randomness.ts";
import type { Report } from "../base/violation.ts";
import { WorkloadError, type Operation, type Workload } from "../workloads/workload.ts";
import { showCall } from "./show.ts";

/** A command or query that a simulated client makes. */
export interface MachineCall<Answer = unknown> {
  readonly name: string;
  readonly input: unknown;
  /** The same call, with a function that gets the answer, so that later calls can use it. Under faults, it may never come. */
  answered(take: (answer: Answer) => void): MachineCall;
}

type FunctionsOf<Machine extends MachineDefinition, Functions> = {
  readonly [Name in NamesOf<Functions>]: (
    ...input: InputOf<Functions[Name], SchemaOf<Machine, Name>>
  ) => MachineCall<AnswerOf<Functions[Name]>>;
};

/** A function for each command and query, like a client. It only describes the call. */
export type CallsOf<Machine extends MachineDefinition> = FunctionsOf<Machine, Machine["commands"]> &
  FunctionsOf<Machine, Machine["queries"]>;

export type NextCall<Machine extends MachineDefinition> = (
  machine: CallsOf<Machine>,
  random: Randomness,
  step: number,
) => MachineCall;

class Call implements MachineCall {
  readonly name: string;
  readonly input: unknown;
  readonly take: ((answer: unknown) => void) | undefined;

  constructor(name: string, input: unknown, take?: (answer: unknown) => void) {
    this.name = name;
    this.input = input;
    this.take = take;
  }

  answered(take: (answer: unknown) => void): MachineCall {
    return new Call(this.name, this.input, take);
  }
}

/** An answer in the history: the slots whose state explains it. */
interface Explained {
  readonly slots: readonly number[];
}

/** @param slotsOf the slots in which a command has run with an outcome, by the checksums of both */
export function machineWorkload<Machine extends MachineDefinition>(
  { name: machine, commands, queries, errors }: Machine,
  next: NextCall<Machine>,
  slotsOf: (command: number, outcome: number) => readonly number[],
): Workload {
  const names = [...Object.keys(commands), ...Object.keys(queries)];
  const calls = Object.fromEntries(names.map((name) => [name, (input: unknown) => new Call(name, input)]));
  return {
    next(randomness, step): Operation {
      const call = next(calls as CallsOf<Machine>, randomness, step);
      if (!(call instanceof Call)) {
        throw new WorkloadError(`calls: expected the result of a call, as in (machine) => machine.${names[0]}(input)`);
      }
      const { name, input, take } = call;
      const isCommand = Object.hasOwn(commands, name);
      // The test may change the input after this.
      const bytes = new ByteWriter(64);
      (isCommand ? encodeCommand : encodeQuery)(bytes, { machine, name, input });
      const readCommand = (reply: ByteReader) => ({
        slots: slotsOf(crc32c(bytes.view()), crc32c(reply.source, reply.offset, reply.endOffset)),
        outcome: readOutcome(reply, errors),
      });
      const readQuery = (reply: ByteReader) => {
        const { slot, outcome } = readQueryReply(reply, errors);
        return { slots: [slot], outcome };
      };
      return {
        kind: isCommand ? "command" : "query",
        f: name,
        key: "",
        value: showCall(name, input),
        encode: (writer) => writer.raw(bytes.view()),
        decode(reply): Explained {
          const { slots, outcome } = (isCommand ? readCommand : readQuery)(reply);
          if (outcome !== undefined && "answer" in outcome) take?.(outcome.answer);
          return { slots: [...slots] };
        },
      };
    },
  };
}

/**
 * The log orders all commands, and each answer comes from the state of a slot. So the answers are linearizable if no call
 * has an earlier slot than one that was answered before it began (Herlihy and Wing, Linearizability, 1990, §2.2).
 */
export function checkOrder(events: readonly HistoryEvent[], report: Report): void {
  let answeredSlot = 0;
  const begun = new Map<number, { readonly call: unknown; readonly minSlot: number; readonly from: number }>();
  for (const { type, process, value, time } of events) {
    if (type === "invoke") begun.set(process, { call: value, minSlot: answeredSlot, from: time });
    const start = begun.get(process);
    if (type !== "ok" || start === undefined) continue;
    const { call, minSlot, from } = start;
    const slot = (value as Explained).slots.find((each) => each >= minSlot);
    if (slot === undefined) {
      const why = `the answer to ${call} is older than slot ${minSlot}, which a client had seen before the call`;
      return report("linearizability", why, { from, until: time });
    }
    answeredSlot = Math.max(answeredSlot, slot);
  }
}
