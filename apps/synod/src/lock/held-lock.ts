/** The lock that a command of `synod lock` or `synod elect` runs under, as these pass it on in the environment. */
import type { LockToken } from "@synod/client";
import { ShellError } from "@synod/client/internal/prompt";
import * as Flag from "effect/cli/Flag";
import { plainFlag } from "@synod/cli/command-line";

/** The variables for a command that holds a lock. */
export function environmentOf({ key, token }: LockToken): Readonly<Record<string, string>> {
  return { SYNOD_LOCK: key, SYNOD_LOCK_TOKEN: String(token) };
}

/** @throws ShellError if there is no such lock */
export function heldLock(environment: Readonly<Record<string, string | undefined>> = process.env): LockToken {
  const { SYNOD_LOCK: key = "", SYNOD_LOCK_TOKEN: given = "" } = environment;
  // A token from a file or another shell may have a line end or a blank behind it.
  const token = given.trim();
  if (key === "" || token === "") {
    throw new ShellError(
      "--lock needs the variables SYNOD_LOCK and SYNOD_LOCK_TOKEN, which synod lock and synod elect set for the command that they run",
    );
  }
  if (!/^\d{1,15}$/.test(token)) {
    throw new ShellError(`SYNOD_LOCK_TOKEN: expected the token of a lock, a number, got '${token}'`);
  }
  return { key, token: Number(token) };
}

export const ifHeld = plainFlag("lock").pipe(
  Flag.withDescription(
    "Write only if the surrounding synod lock or synod elect still has its lock. Otherwise, nothing changes and the command fails",
  ),
);
