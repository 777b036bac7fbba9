/** Writes what a caller gets of a command or query. */
import { type MachineDefinition, describeError, outcomeKind } from "@synod/machines/internal";
import { RefusalError, replyBytes } from "@synod/replica/internal";
import { writeExact, type SizeLimit } from "@synod/values/internal";
import type { ByteWriter } from "@synod/wire";

/** @throws TypeError if it is not plain data; RefusalError if it is too large */
export function writeAnswer(reply: ByteWriter, answer: unknown): void {
  reply.u8(outcomeKind.answer);
  writeExact(reply, answer, answerLimit);
}

/** @throws RefusalError if that is what was thrown */
export function writeError(reply: ByteWriter, thrown: unknown, { errors }: Pick<MachineDefinition, "errors">): void {
  if (thrown instanceof RefusalError) throw thrown;
  reply.u8(outcomeKind.error);
  writeExact(reply, describeError(thrown, errors, replyBytes - 1));
}

const answerLimit: SizeLimit = {
  maxBytes: replyBytes - 1,
  refusal() {
    const advice = `the limit is ${replyBytes} bytes (answerBytes); ask for a part of it at a time`;
    return new RefusalError(`its answer is too large, so it has changed nothing: ${advice}`);
  },
};
