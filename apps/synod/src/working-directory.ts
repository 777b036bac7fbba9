/** If the working directory was removed, Node resolves no relative path and starts no thread. */
import { Refused } from "@synod/cli/failure";
import { showError } from "@synod/client/internal/prompt";
import * as Console from "effect/Console";
import * as Effect from "effect/Effect";

const message = "the working directory no longer exists: change to another folder, and run the command again";

/** Replaces Node's stack trace by one line. The directory is not checked in advance, because some commands work without it. */
export const explainMissingDirectory = Effect.catchDefect((defect) => {
  const { code, syscall }: NodeJS.ErrnoException = Object(defect);
  if (code !== "ENOENT" || syscall !== "uv_cwd") return Effect.die(defect);
  return Effect.andThen(Console.error(showError(message)), Effect.fail(new Refused()));
});
