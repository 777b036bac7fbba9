/**
 * Runs the `synod` program, and decides how it ends.
 */
import * as NodeRuntime from "@effect/platform-node-shared/NodeRuntime";
import { trustThreadPool } from "@synod/storage/internal";
import * as Effect from "effect/Effect";
import * as Layer from "effect/Layer";
import * as Runtime from "effect/Runtime";
import * as Command from "effect/cli/Command";
import { wordsAsEtcd } from "./as-etcd/words.ts";
import { cliConventions } from "@synod/cli/command-line";
import { synodFor } from "./commands.ts";
import { withEtcdPlace } from "./etcd/words.ts";
import { separateCommand } from "./lock/command-words.ts";
import { platform } from "./platform.ts";
import { requireTextWords } from "./text-words.ts";
import { version } from "./version.ts";
import { requireWholeOutput } from "./whole-output.ts";
import { explainMissingDirectory } from "./working-directory.ts";

// Without a listener, an error of stderr would end the process. Notices are simply lost if nobody reads them. Errors of
// stdout are reported to the callers that print.
process.stderr.on("error", () => undefined);

requireWholeOutput();
trustThreadPool();

let terminated = false;
process.once("SIGTERM", () => {
  terminated = true;
});

/**
 * The exit code is 130 after SIGINT and 143 after SIGTERM, as in a shell. Both signals first stop the cluster properly.
 */
const teardown: Runtime.Teardown = (exit, onExit) =>
  Runtime.defaultTeardown(exit, (code) => {
    onExit(code === 130 && terminated ? 143 : code);
    // A service that was imported for its machines may have left a timer or a server.
    setTimeout(() => process.stdout.write("", () => process.stderr.write("", () => process.exit())), 1000).unref();
  });

const [, name = "", ...typed] = process.argv;
const words = wordsAsEtcd(name, typed) ?? withEtcdPlace(separateCommand(typed));
requireTextWords(typed).pipe(
  Effect.andThen(Effect.promise(() => synodFor(words))),
  Effect.flatMap((program) => Command.runWith(program, { version })(words)),
  Effect.provide(Layer.merge(platform, cliConventions(words))),
  explainMissingDirectory,
  NodeRuntime.runMain({ teardown }),
);
