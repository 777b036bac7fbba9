/** Keeps the folders of a killed restore or recovery from starting as an empty cluster. */
import { attempt, begunFile } from "@synod/cluster/internal";
import { foldersOf, type Target } from "@synod/node/internal";
import { isThere, nodeFiles } from "@synod/storage/internal";
import * as Console from "effect/Console";
import * as Effect from "effect/Effect";
import * as Exit from "effect/Exit";
import type * as Scope from "effect/Scope";
import { rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";

/**
 * Marks each folder until the scope closes. The marks stay after an interruption. A command that fails leaves them as it
 * found them, because it may only have been given the wrong folder.
 */
export function markBegun(target: Target): Effect.Effect<void, never, Scope.Scope> {
  // The folder of a removed node may be broken, and is not needed. Another one fails when it is written.
  const warn = ({ message }: { readonly message: string }) => Console.error(`warning: ${message}`);
  return Effect.forEach(foldersOf(target), (data) => Effect.catch(mark(data), warn), { discard: true });
}

const mark = Effect.fnUntraced(function* (data: string) {
  // A new folder would belong to the user of this command, and stay after a mistake.
  if (!(yield* attempt(data, () => isThere(data)))) return;
  const path = join(data, begunFile);
  const wasThere = yield* attempt(data, () => isThere(path));
  const unmark = attempt(data, () => rmSync(path, { force: true })).pipe(
    Effect.catch(({ message }) => Console.error(`warning: ${message}; remove ${path} by hand`)),
  );
  yield* Effect.addFinalizer((exit) =>
    Exit.isSuccess(exit) || !(wasThere || Exit.hasInterrupts(exit)) ? unmark : Effect.void,
  );
  if (!wasThere) yield* attempt(data, () => (writeFileSync(path, "", { flush: true }), nodeFiles().syncFolder(data)));
});
