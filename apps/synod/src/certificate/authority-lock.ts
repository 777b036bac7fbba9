/** Commands that read and then rewrite the files of an authority run one after the other. Otherwise one would undo the other. */
import { errorCode, errorMessage, lockFolder, StorageError, type FolderLock } from "@synod/storage/internal";
import * as Effect from "effect/Effect";
import { accessSync, constants, lchownSync, statSync } from "node:fs";
import { join } from "node:path";
import { ProgramError } from "@synod/cli/failure";

const pause = "100 millis";
const maxAttempts = 600;

/** Waits for the lock, and holds it until the scope closes. @param dir the folder of `synod init` */
export const lockAuthority = Effect.fnUntraced(function* (dir: string) {
  const folder = join(dir, "authority");
  // A command needs no lock for a folder that it cannot change. It says itself if the folder is missing.
  if (!isWritable(folder)) return;
  for (let attempt = 1; ; attempt++) {
    const lock = tryLock(folder);
    if (!(lock instanceof StorageError)) {
      yield* Effect.addFinalizer(() => Effect.sync(() => lock.release()));
      return giveLockToOwner(folder);
    }
    if (lock.reason !== "in-use" || attempt === maxAttempts) return yield* new ProgramError({ message: lock.message });
    yield* Effect.sleep(pause);
  }
});

/** The files of the lock stay. If they belonged to root after `sudo`, the owner of the folder could not lock it any more. */
function giveLockToOwner(folder: string): void {
  if (process.getuid?.() !== 0) return;
  const { uid, gid } = statSync(folder);
  if (uid === 0) return;
  try {
    for (const name of ["lock.flock", "lock.sqlite"]) lchownSync(join(folder, name), uid, gid);
  } catch (failure) {
    const advice = `remove ${join(folder, "lock.*")} before the owner of the folder runs a command`;
    process.emitWarning(`${errorMessage(failure)}; ${advice}`, "SynodWarning");
  }
}

function isWritable(folder: string): boolean {
  try {
    accessSync(folder, constants.W_OK);
    return true;
  } catch (failure) {
    if (errorCode(failure) === undefined) throw failure;
    return false;
  }
}

function tryLock(folder: string): FolderLock | StorageError {
  try {
    return lockFolder(folder);
  } catch (failure) {
    if (!(failure instanceof StorageError)) throw failure;
    return failure;
  }
}
