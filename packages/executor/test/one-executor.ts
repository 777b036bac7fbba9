/** One machine in an executor, with synchronous calls. The test sets the time. */
import {
  askedOnce,
  encodeCommand,
  encodeQuery,
  encodeRemoval,
  readOutcome,
  readQueryReply,
} from "@synod/machines/internal";
import type { BuiltInMachine, MachineDefinition } from "@synod/machines/internal";
import { addressOf } from "@synod/protocol";
import { numberRead, QueryWriter, ReplyReader, RequestWriter } from "@synod/replica/internal";
import { ByteReader } from "@synod/wire";
import { TestNode, type TestRows, type TestTurn } from "../src/test-node.ts";
import type { Abort, Read } from "../src/turn.ts";

const client = addressOf("client", 7);

export function oneExecutor<Figures extends object>(
  definition: MachineDefinition,
  builtIn: readonly BuiltInMachine<Figures>[] = [],
  { quotaBytes = Infinity, ...rows }: TestRows & { readonly quotaBytes?: number } = {},
) {
  const { name: machine } = definition;
  let { version } = definition;
  const clocks = { wallMs: 0, steadyMs: 0 };
  const node = new TestNode(
    builtIn,
    [definition],
    { wallClock: () => clocks.wallMs, nowMs: () => clocks.steadyMs },
    quotaBytes,
    rows,
  );
  const notices: string[] = [];
  const turn = (
    requests: readonly Uint8Array[] = [],
    reads: readonly Read[] = [],
    aborts: readonly Abort[] = [],
  ): TestTurn => {
    const result = node.turn({ requests, reads, aborts });
    notices.push(...result.notices);
    // The next turn knows that no node has the code, and refuses the calls.
    return result.lacks.length > 0 && result.requests < requests.length ? turn(requests, reads, aborts) : result;
  };
  const read = (
    name: string,
    input: unknown,
    known = askedOnce,
    sequence = 1,
    isUrgent = false,
    to = machine,
  ): Read => {
    const queries = new QueryWriter();
    queries.begin(sequence);
    queries.add((writer) => encodeQuery(writer, { machine: to, version, name, input }, known));
    const query = queries.take();
    numberRead(query, sequence, isUrgent);
    return { client, query };
  };
  const request = (name: string, input?: unknown, numbers = { session: 1, sequence: 1 }): Uint8Array => {
    const commands = new RequestWriter();
    commands.begin({ client, replyTo: 1, ...numbers, acknowledged: 1 });
    commands.add((writer) => encodeCommand(writer, { machine, version, name, input }));
    return commands.take();
  };
  return {
    ...{ definition, node, notices, clocks, turn, read, request },
    command: (name: string, input?: unknown): unknown => answerOf(onlyReply(turn([request(name, input)]).replies[0])),
    query: (name: string, input?: unknown): unknown => answersOf(turn([], [read(name, input)]))[0]?.answer,
    inspect: (name: string, input?: unknown): unknown =>
      answersOf(turn([], [read(name, input, askedOnce, 1, false, "")]))[0]?.answer,
    removal(): Uint8Array {
      const commands = new RequestWriter();
      commands.begin({ client, replyTo: 1, session: 1, sequence: 1, acknowledged: 1 });
      commands.add((writer) => encodeRemoval(writer, machine));
      return commands.take();
    },
    /** Moves both clocks, and runs the timers that are due. */
    setTime(nowMs: number): void {
      clocks.wallMs = clocks.steadyMs = nowMs;
      while (turn().wakeInMs === 0);
    },
    takeFigures: () => node.executor.takeFigures(),
    timers: () => node.data.summaryOf(machine)?.timers,
    /** Continues with a new executor that has only the rows, and perhaps other code. */
    restart(next = definition, ...others: readonly MachineDefinition[]): void {
      ({ version } = definition = next);
      node.restart([next, ...others]);
    },
  };
}

/** An answer is missing if the reader knows it. */
export function answersOf({ answers }: TestTurn): readonly { readonly id: number; readonly answer?: unknown }[] {
  return answers.map(({ reply }) => {
    const { id, outcome } = readQueryReply(onlyReply(reply));
    return outcome.length === 0 ? { id } : { id, answer: answerOf(new ByteReader(outcome)) };
  });
}

function onlyReply(bytes: Uint8Array = new Uint8Array(0)): ByteReader {
  const replies = new ReplyReader();
  let only = new Uint8Array(0);
  replies.read(bytes);
  replies.visit({
    reply: (_, reply) => (only = reply.raw(reply.remaining, "reply").slice()),
    refused(_, reason) {
      throw new Error(reason);
    },
  });
  return new ByteReader(only);
}

function answerOf(reply: ByteReader): unknown {
  const outcome = readOutcome(reply);
  if ("error" in outcome) throw outcome.error;
  return outcome.answer;
}
