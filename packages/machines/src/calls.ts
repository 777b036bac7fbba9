/**
 * The calls of machines in bytes. They go to an executor, and never into the log. Their kinds continue those of the store.
 *
 *     command    kind u8 | machine text | the caller's version u32 | command text | input
 *     query      kind u8 | known answer integer | machine text | the caller's version u32 | query text | input
 *     removal    kind u8 | machine text
 *
 *     reply to a command or removal   outcome
 *     reply to a query                the id of the answer integer | the outcome, unless the caller knows it
 *     outcome                         0 u8 | the answer; or 1 u8 | the error
 */
import { callLimit, hasCallOfKind, isOfClient, utf8Bytes, utf8Text } from "@synod/replica/internal";
import { readValue, writeExact } from "@synod/values/internal";
import type { ByteReader, ByteWriter } from "@synod/wire";
import type { ErrorClasses } from "./definition.ts";
import { errorFrom } from "./error-description.ts";

export const machineCallKind = { command: 47, query: 48, removal: 49 } as const;
export const outcomeKind = { answer: 0, error: 1 } as const;

/** In place of a known answer: the query is asked once. */
export const askedOnce = 0;
/** In place of a known answer: a subscription begins. */
export const nothingKnown = 1;
/** The name of the query that only makes a machine begin or migrate. */
export const readyQuery = "";

/** A call needs code of at least this version. */
export interface Need {
  readonly machine: string;
  readonly version: number;
}

export interface CallName extends Need {
  /** The name of the command or query. */
  readonly name: string;
}

export interface MachineCall extends CallName {
  readonly input: unknown;
}

/** @throws TypeError if the input is not plain data; LimitError if it is too large */
export function encodeCommand(command: ByteWriter, call: MachineCall): void {
  command.u8(machineCallKind.command);
  writeCall(command, call);
}

/** @param known the id of an answer makes the query a long poll, which waits until the answer is another one */
export function encodeQuery(query: ByteWriter, call: MachineCall, known = askedOnce): void {
  query.u8(machineCallKind.query);
  query.integer(known);
  writeCall(query, call);
}

export function encodeRemoval(command: ByteWriter, machine: string): void {
  command.u8(machineCallKind.removal);
  command.text(utf8Bytes(machine));
}

function writeCall(writer: ByteWriter, { machine, version, name, input }: MachineCall): void {
  writer.text(machine);
  writer.u32(version);
  writer.text(utf8Bytes(name));
  writeExact(writer, input, callLimit);
}

/** Reads up to the input. @throws DecodeError */
export function readCallName(call: ByteReader): CallName {
  return { machine: call.text("machine"), version: call.u32("version"), name: utf8Text(call.text("name")) };
}

export type Outcome = { readonly answer: unknown } | { readonly error: unknown };

/** @throws DecodeError */
export function readOutcome(reply: ByteReader, errors: ErrorClasses = {}): Outcome {
  const isAnswer = reply.u8("outcome") === outcomeKind.answer;
  return isAnswer ? { answer: readValue(reply) } : { error: errorFrom(readValue(reply), errors) };
}

export interface QueryReply {
  readonly id: number;
  /** Empty if the caller knows it. */
  readonly outcome: Uint8Array;
}

/** @throws DecodeError */
export function readQueryReply(reply: ByteReader): QueryReply {
  return { id: reply.integer("id"), outcome: reply.raw(reply.remaining, "outcome") };
}

const commandKinds: ReadonlySet<number> = new Set([machineCallKind.command, machineCallKind.removal]);
const queryKinds: ReadonlySet<number> = new Set([machineCallKind.query]);
const removalKinds: ReadonlySet<number> = new Set([machineCallKind.removal]);

export function isRequestForExecutor(request: Uint8Array): boolean {
  return isOfClient(request) && hasCallOfKind(request, true, commandKinds);
}

/** Only clients that may administer can send such a request. */
export function hasRemoval(request: Uint8Array): boolean {
  return hasCallOfKind(request, true, removalKinds);
}

export function isReadForExecutor(read: Uint8Array): boolean {
  return hasCallOfKind(read, false, queryKinds);
}
