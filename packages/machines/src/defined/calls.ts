/**
 * The calls of defined machines in bytes. Their kinds continue those of the store.
 *
 *     command    kind u8 | machine text | command text | input
 *     time       kind u8 | milliseconds since 1970 integer | seed integer
 *     timeIfDue  the same
 *     activate   kind u8 | machine text | running version u32, or 0 | next version u32
 *     query      kind u8 | machine text | query text | lowest slot integer | 1 if it may wait u8 | known checksum u32 | input
 *     version    kind u8 | machine text | lowest version u32 | 1 if it may wait u8
 *
 *     reply to a command     outcome
 *     reply to a query       slot integer | checksum of the outcome u32 | the outcome, unless the client knows it
 *     reply to version       version u32, or 0 | why it is not higher: a value
 *     outcome                0 u8 | the answer; or 1 u8 | the error
 */
import { hasCall, hasCallOfKind, utf8Bytes } from "@synod/replica/internal";
import { byteString, u32, type ByteReader, type ByteWriter } from "@synod/wire/internal";
import type { ErrorClasses } from "./definition.ts";
import { errorFrom } from "./errors.ts";
import { readValue, writeValue } from "../data/value-bytes.ts";

export const callKind = { command: 30, time: 31, activate: 32, query: 33, version: 34, timeIfDue: 44 } as const;
export const outcomeKind = { answer: 0, error: 1 } as const;

export interface MachineCall {
  readonly machine: string;
  /** The name of the command or query. */
  readonly name: string;
  readonly input: unknown;
}

/** What a subscriber has seen last. */
export interface SeenAnswer {
  readonly slot: number;
  readonly checksum: number;
}

/** @throws TypeError if the input is not plain data */
export function encodeMachineCommand(command: ByteWriter, { machine, name, input }: MachineCall): void {
  command.u8(callKind.command);
  command.text(machine);
  command.text(utf8Bytes(name));
  writeValue(command, input);
}

/** @param seen makes the query a long poll, which waits until the answer is another one */
export function encodeMachineQuery(query: ByteWriter, { machine, name, input }: MachineCall, seen?: SeenAnswer): void {
  query.u8(callKind.query);
  query.text(machine);
  query.text(utf8Bytes(name));
  query.integer(seen?.slot ?? 0);
  query.u8(seen === undefined ? 0 : 1);
  query.u32(seen?.checksum ?? 0);
  writeValue(query, input);
}

export function encodeTime(command: ByteWriter, nowMs: number, seed: number, kind: number = callKind.time): void {
  command.u8(kind);
  command.integer(Math.max(0, Math.floor(nowMs)));
  command.integer(seed);
}

export function encodeActivate(command: ByteWriter, machine: string, running: number, version: number): void {
  command.u8(callKind.activate);
  command.text(machine);
  command.u32(running);
  command.u32(version);
}

/** @param mayWait makes it a long poll until the cluster runs at least this version of the machine */
export function encodeVersionQuery(query: ByteWriter, machine: string, minVersion: number, mayWait: boolean): void {
  query.u8(callKind.version);
  query.text(machine);
  query.u32(minVersion);
  query.u8(mayWait ? 1 : 0);
}

export type Outcome = { readonly answer: unknown } | { readonly error: Error };

/** @throws DecodeError */
export function readOutcome(reply: ByteReader, errors: ErrorClasses = {}): Outcome {
  const isAnswer = reply.u8("outcome") === outcomeKind.answer;
  return isAnswer ? { answer: readValue(reply) } : { error: errorFrom(readValue(reply), errors) };
}

/** `outcome` is undefined if the client has seen it already. @throws DecodeError */
export function readQueryReply(reply: ByteReader, errors?: ErrorClasses): SeenAnswer & { outcome?: Outcome } {
  const seen = { slot: reply.integer("slot"), checksum: reply.u32("checksum") };
  return reply.remaining === 0 ? seen : { ...seen, outcome: readOutcome(reply, errors) };
}

export interface RunningVersion {
  /** 0 if the cluster does not run the machine. */
  readonly version: number;
  /** Why the cluster does not run the wanted version, and whether waiting is useless. */
  readonly obstacle: { readonly reason: string; readonly isFinal: boolean } | undefined;
}

/** @throws DecodeError */
export function readVersionReply(reply: ByteReader): RunningVersion {
  const version = reply.u32("version");
  const obstacle = readValue(reply);
  const { reason, isFinal } = Object(obstacle);
  return { version, obstacle: obstacle === undefined ? undefined : { reason: String(reason), isFinal: !!isFinal } };
}

const leaderKinds: ReadonlySet<number> = new Set([callKind.time, callKind.timeIfDue, callKind.activate]);

/** Whether a client's request contains a command that only a leader may propose. */
export function hasLeaderCommand(request: Uint8Array): boolean {
  return hasCallOfKind(request, true, leaderKinds);
}

/** Whether a request contains a command for one of these machines. */
export function hasCommandOf(request: Uint8Array, machines: readonly string[]): boolean {
  return hasCall(request, true, (at) => {
    if (request[at] !== callKind.command || at + 5 > request.length) return false;
    const end = at + 5 + u32(request, at + 1);
    if (end > request.length) return false;
    return machines.some((name) => name.length === end - at - 5 && byteString(request, at + 5, end) === name);
  });
}
