/** Writes what a caller gets of a command or query. */
import { RefusalError, replyBytes } from "@synod/replica/internal";
import type { ByteWriter } from "@synod/wire";
import { writeValue } from "../data/value-bytes.ts";
import type { MachineDefinition } from "../defined/definition.ts";
import { describeError } from "../defined/error-description.ts";
import { outcomeKind } from "./calls.ts";

/** @throws TypeError if it is not plain data; RefusalError if it is too large */
export function writeAnswer(reply: ByteWriter, answer: unknown): void {
  const start = reply.length;
  reply.u8(outcomeKind.answer);
  writeValue(reply, answer);
  requireRoom(reply.length - start);
}

/** @throws RefusalError if that is what was thrown */
export function writeError(reply: ByteWriter, thrown: unknown, { errors }: Pick<MachineDefinition, "errors">): void {
  if (thrown instanceof RefusalError) throw thrown;
  reply.u8(outcomeKind.error);
  writeValue(reply, describeError(thrown, errors, replyBytes - 1));
}

function requireRoom(sizeBytes: number): void {
  if (sizeBytes <= replyBytes) return;
  const advice = `the limit is ${replyBytes} bytes (answerBytes); ask for a part of it at a time`;
  throw new RefusalError(`its answer of ${sizeBytes} bytes is too large, so it has changed nothing: ${advice}`);
}
