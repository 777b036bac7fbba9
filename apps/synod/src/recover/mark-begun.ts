/** Keeps the folders of a killed restore or recovery from starting as an empty cluster. */
import { attempt, begunFile } from "@synod/cluster/internal";
import { foldersOf, type Target } from "@synod/node/internal";
import { isThere, nodeFiles } from "@synod/storage";
import * as Console from "effect/Console";
import * as Effect from "effect/Effect";
import * as Exit from "effect/Exit";
import { rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { ProgramError } from "@synod/cli/failure";

/**
 * Marks each folder until the scope closes. The marks stay after an interruption. A command that fails leaves them as it
 * found them, because it may only have been given the wrong folder.
 */
export const markBegun = Effect.fnUntraced(
  function* (target: Target) {
    for (const data of foldersOf(target)) {
      const path = join(data, begunFile);
      const wasThere = yield* attempt(data, () => (nodeFiles().createFolder(data), isThere(path)));
      const unmark = attempt(data, () => rmSync(path, { force: true })).pipe(
        Effect.catch(({ message }) => Console.error(`warning: ${message}; remove ${path} by hand`)),
      );
      yield* Effect.acquireRelease(
        attempt(data, () => (writeFileSync(path, "", { flush: true }), nodeFiles().syncFolder(data))),
        (_, exit) => (Exit.isSuccess(exit) || !(wasThere || Exit.hasInterrupts(exit)) ? unmark : Effect.void),
      );
    }
  },
  Effect.mapError(({ message }) => new ProgramError({ message })),
);
