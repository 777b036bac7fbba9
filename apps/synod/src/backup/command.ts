/** `synod backup`: lists, verifies and restores a continuous backup. It needs no running cluster. */
import { openArchive, openArchives, spansOf, verify, type Span } from "@synod/node/internal";
import * as Effect from "effect/Effect";
import * as Option from "effect/Option";
import * as Command from "effect/cli/Command";
import { ProgramError } from "@synod/cli/failure";
import { print } from "@synod/cli/output";
import { configOf, readingFlags, showPoint, working } from "./reading.ts";
import { restoreCommand } from "./restore.ts";

const listCommand = Command.make(
  "list",
  readingFlags,
  Effect.fnUntraced(function* ({ settings, config, source, json }) {
    const { backup } = yield* configOf(settings, Option.getOrUndefined(config));
    const listed = yield* working(async () => {
      const archives = await openArchives(backup, Option.getOrUndefined(source));
      return Promise.all(archives.map(async (each) => ({ cluster: each.name, spans: spansOf(await each.catalog()) })));
    });
    yield* print(json ? JSON.stringify(listed) : listed.flatMap(showSpans).join("\n"));
  }),
).pipe(
  Command.withDescription("Show which times and revisions can be restored"),
  Command.withShortDescription("shows which times can be restored"),
);

function showSpans({ cluster, spans }: { readonly cluster: string; readonly spans: readonly Span[] }): string[] {
  const lines = spans.map(({ from, to }) => `  from ${showPoint(from)} to ${showPoint(to)}`);
  return [`cluster ${cluster}`, ...(lines.length > 0 ? lines : ["  nothing: it has no complete snapshot"])];
}

const verifyCommand = Command.make(
  "verify",
  readingFlags,
  Effect.fnUntraced(function* ({ settings, config, source, json }) {
    const { backup, ...code } = yield* configOf(settings, Option.getOrUndefined(config));
    const verified = yield* working(async (work) =>
      verify(await openArchive(backup, Option.getOrUndefined(source)), { ...code, ...work }),
    );
    const { files, point, compared, problems } = verified;
    const lines = [`read ${files} files, and restored the state of ${showPoint(point)}`];
    if (compared !== undefined) {
      const nodes = `node ${compared.nodes.toSorted((one, other) => one - other).join(", node ")}`;
      lines.push(
        `after slot ${compared.slot} it has the digest ${compared.digest.toString(16)}, as recorded by ${nodes}`,
      );
    }
    yield* print(json ? JSON.stringify(verified) : lines.join("\n"));
    if (problems.length > 0) yield* new ProgramError({ message: problems.join(";\n") });
  }),
).pipe(
  Command.withDescription(
    "Check all files, restore the backup without keeping it, and compare its digest with the one that the cluster recorded",
  ),
  Command.withShortDescription("checks that the backup can be restored"),
);

export const backupCommand = Command.make("backup").pipe(
  Command.withDescription("List, verify and restore the continuous backup that nodes with the setting backup write"),
  Command.withShortDescription("lists, verifies and restores a continuous backup"),
  Command.withSubcommands([listCommand, verifyCommand, restoreCommand]),
);
