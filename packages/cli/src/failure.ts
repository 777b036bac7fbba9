/**
 * The errors with which the program ends: one line that says what failed, where, and what to do. The exit code is 1.
 */
import { TaggedError } from "@synod/calls/internal";
import { showError } from "@synod/client/internal/prompt";
import type { StartError } from "@synod/cluster";
import * as Effect from "effect/Effect";
import * as Runtime from "effect/Runtime";
import * as CliError from "effect/cli/CliError";

export class ProgramError extends TaggedError("ProgramError")<{
  readonly message: string;
  readonly cause?: unknown;
}> {
  override get [CliError.userMessage](): string {
    return showError(this.message);
  }
}

/**
 * Nobody reads stdout any more, for example because of `| head -1`. The program ends silently, as SIGPIPE would end it.
 */
export class ReaderGone extends TaggedError("ReaderGone") {
  override readonly [Runtime.errorExitCode] = 141;
  override readonly [Runtime.errorReported] = false;
}

/** A simulated run has broken a rule. The report is already printed. */
export class RuleBroken extends TaggedError("RuleBroken") {
  override readonly [Runtime.errorExitCode] = 1;
  override readonly [Runtime.errorReported] = false;
}

/** A command has failed. The reason is already printed. */
export class Refused extends TaggedError("Refused") {
  override readonly [Runtime.errorExitCode] = 1;
  override readonly [Runtime.errorReported] = false;
}

/** A command was stopped before its work was done. The result so far is already printed. */
export class Unfinished extends TaggedError("Unfinished") {
  override readonly [Runtime.errorExitCode] = 1;
  override readonly [Runtime.errorReported] = false;
}

/** A command of the system has ended with this exit code, which becomes the exit code of this program. */
export class CommandFailed extends TaggedError("CommandFailed")<{ readonly code: number }> {
  override get [Runtime.errorExitCode](): number {
    return this.code;
  }
  override readonly [Runtime.errorReported] = false;
}

/** Converts a rejection, such as that of a client's call, into an error of the program. */
export function attempt<Done>(run: () => Promise<Done>): Effect.Effect<Done, ProgramError> {
  return Effect.tryPromise({
    try: run,
    catch: (failure) => new ProgramError({ message: failure instanceof Error ? failure.message : String(failure) }),
  });
}

/** Reads what the user gave, such as a link, and converts an error in it into an error of the command. */
export function readInput<Read>(command: string, read: () => Read): Effect.Effect<Read, ProgramError> {
  return Effect.try({
    try: read,
    catch: (failure) =>
      new ProgramError({ message: `${command}: ${failure instanceof Error ? failure.message : String(failure)}` }),
  });
}

type Reported = RuleBroken | Refused;

type StorageError = Extract<StartError, { readonly reason: string }>;

type Advice = Readonly<Record<StorageError["reason"], string>>;

/** @param how names the flag for the folder, if the command has only one */
const adviceWith = (how: string): Advice => ({
  corrupt: `restore the folder from a copy, or use another${how}`,
  version: `use the version of synod that wrote it, or another folder${how}`,
  "in-use": `stop that one first, or use another folder${how}`,
  full: `make room on that disk, or use a folder on another one${how}`,
  io: `name a folder that can be read and written${how}`,
});

const dataAdvice = adviceWith(" with --data");

/**
 * This advice is for a single node. It must not be restored from a copy, because it would forget its later promises.
 */
const nodeAdvice: Advice = {
  ...dataAdvice,
  corrupt:
    "replace it by a new node (see synod certificate node --help), or run synod recover if it is a witness; with fast or generalized, start a new cluster from a backup; do not restore the folder from a copy, because the copy lacks later promises",
};

function explain(failure: StartError | ProgramError, advised: Advice): string {
  if ("reason" in failure) return `${failure.message}; ${advised[failure.reason]}`;
  if (failure._tag === "ActorError" && failure.storageFailure !== undefined) {
    return `${failure.message}; correct the problem, or ${advised.corrupt}`;
  }
  return failure.message;
}

const failBy = (advised: Advice) =>
  Effect.mapError((failure: StartError | ProgramError | ReaderGone | Reported) =>
    failure instanceof ReaderGone || failure instanceof RuleBroken || failure instanceof Refused
      ? failure
      : new ProgramError({ message: explain(failure, advised) }),
  );

/** Converts a failure into an error that the command line prints. */
export const failWith = failBy(adviceWith(""));

/** The same for a whole cluster in the folder that `--data` names. */
export const failCluster = failBy(dataAdvice);

/** The same for one node of a cluster. */
export const failNode = failBy(nodeAdvice);
