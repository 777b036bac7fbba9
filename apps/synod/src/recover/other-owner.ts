/** After `sudo`, the new files of a restore or recovery belong to root, and a node of another user cannot open them. */
import { shellWord } from "@synod/cli/output";
import { foldersOf, type Target } from "@synod/node/internal";
import { isThere } from "@synod/storage/internal";
import * as Console from "effect/Console";
import * as Effect from "effect/Effect";
import type * as Scope from "effect/Scope";
import { lstatSync, readdirSync, statSync } from "node:fs";
import { dirname, join, resolve } from "node:path";

/** Warns when the scope closes. It changes no owner: that user could redirect root to other files with a link. */
export function warnOfOtherOwners(target: Target): Effect.Effect<void, never, Scope.Scope> {
  if (process.getuid?.() !== 0) return Effect.void;
  // The command itself reports a folder that cannot be read.
  const warn = (data: string) =>
    Effect.try(() => warningFor(resolve(data))).pipe(
      Effect.flatMap((warning) => (warning === undefined ? Effect.void : Console.error(warning))),
      Effect.ignore,
    );
  return Effect.addFinalizer(() => Effect.forEach(foldersOf(target), warn, { discard: true }));
}

function warningFor(data: string): string | undefined {
  if (!isThere(data)) return undefined;
  const own = statSync(data);
  // The command may have created the folder.
  const { uid, gid } = own.uid === 0 ? statSync(dirname(data)) : own;
  const isOfRoot = (name: string): boolean => name !== "lost+found" && lstatSync(join(data, name)).uid === 0;
  if (uid === 0 || !readdirSync(data).some(isOfRoot)) return undefined;
  return `warning: ${data} has files of root; unless its node runs as root, run this before you start it: chown -R ${uid}:${gid} ${shellWord(`${data}/`)}`;
}
