/** The calls that simulated clients make of a defined machine, and the check that their answers are linearizable. */
import type { HistoryEvent } from "@synod/linearizability";
import { encodeCommand, encodeQuery, readOutcome } from "@synod/machines/internal";
import type { AnswerOf, InputOf, NamesOf, SchemaOf, MachineDefinition } from "@synod/machines/internal";
import { ByteWriter } from "@synod/wire";
import type { Randomness } from "../base/randomness.ts";
import type { Report } from "../base/violation.ts";
import { WorkloadError, type Operation, type Workload } from "../workloads/workload.ts";
import type { Executions } from "./executions.ts";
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

/** An answer in the history: the numbers of the chosen states that explain it. */
interface Explained {
  readonly states: readonly number[];
}

/** @param callerVersion the version of the program that makes the next call */
export function machineWorkload<Machine extends MachineDefinition>(
  { name: machine, commands, queries, errors }: Machine,
  next: NextCall<Machine>,
  statesOf: Executions["statesOf"],
  callerVersion: () => number,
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
      (isCommand ? encodeCommand : encodeQuery)(bytes, { machine, version: callerVersion(), name, input });
      return {
        kind: isCommand ? "command" : "query",
        f: name,
        key: "",
        value: showCall(name, input),
        encode: (writer) => writer.raw(bytes.view()),
        decode(reply): Explained {
          const states = statesOf(bytes.view(), reply.source.subarray(reply.offset, reply.endOffset));
          if (!isCommand) reply.integer("id");
          const outcome = readOutcome(reply, errors);
          if ("answer" in outcome) take?.(outcome.answer);
          return { states };
        },
      };
    },
  };
}

/**
 * The log orders all batches, and each answer comes from the state after one. So the answers are linearizable if no call
 * has an earlier state than one that was answered before it began (Herlihy and Wing, Linearizability, 1990, §2.2).
 */
export function checkOrder(events: readonly HistoryEvent[], report: Report): void {
  let answered = 0;
  const begun = new Map<number, { readonly call: unknown; readonly least: number; readonly from: number }>();
  for (const { type, process, value, time } of events) {
    if (type === "invoke") begun.set(process, { call: value, least: answered, from: time });
    const start = begun.get(process);
    if (type !== "ok" || start === undefined) continue;
    const { call, least, from } = start;
    const state = Math.min(...(value as Explained).states.filter((each) => each >= least));
    if (state === Infinity) {
      const why = `the answer to ${call} is older than batch ${least}, which a client had seen before the call`;
      return report("linearizability", why, { from, until: time });
    }
    answered = Math.max(answered, state);
  }
}
