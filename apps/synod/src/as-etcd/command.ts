/** `synod etcd`: runs a peer with the flags, variables or configuration file of etcd. */
import { visibleLines } from "@synod/client/internal/prompt";
import { etcdVersion } from "@synod/etcd/internal";
import { formatNotice, forward, loadBackupConfig, requireFree } from "@synod/node/internal";
import { errorMessage } from "@synod/storage/internal";
import * as Effect from "effect/Effect";
import * as Argument from "effect/cli/Argument";
import * as Command from "effect/cli/Command";
import { failNode, ProgramError, Refused } from "@synod/cli/failure";
import { startNode } from "../node/run.ts";
import { print } from "@synod/cli/output";
import { version } from "../version.ts";
import { importAdvice } from "./etcd-folder.ts";
import { supported } from "./flags.ts";
import { allowForcingAgain, forceOnce, wasForced } from "./force-new-cluster.ts";
import { readGiven } from "./given.ts";
import { memberConfigOf } from "./member-config.ts";

const description = "Run a member with the flags, the ETCD_* variables or the configuration file of etcd";

const help = [
  `${description}.`,
  "",
  "These flags work as in etcd:",
  ...supported.map((flag) => `  --${flag}`),
  "",
  "Other flags of etcd are ignored with a line in the log, or refused if they ask for protection that Synod lacks.",
].join("\n");

const lookingAtFolder = <Result>(look: () => Result): Effect.Effect<Result, ProgramError> =>
  Effect.try({ try: look, catch: (failure) => new ProgramError({ message: `--data-dir: ${errorMessage(failure)}` }) });

const run = Effect.fnUntraced(function* (words: readonly string[]) {
  const given = readGiven(words, process.env);
  if (given.values.has("help")) return yield* print(help);
  if (given.values.has("version")) return yield* print(`etcd Version: ${etcdVersion}\nSynod Version: ${version}`);
  const { peer, options, etcd, furtherListen, format, forcesNewCluster } = yield* lookingAtFolder(() =>
    memberConfigOf(given),
  );
  if (peer.tls === "plain" && (process.env["SYNOD_SECRET"] || process.env["SYNOD_SECRET_FILE"]))
    given.faults.push(
      "the peer URLs have http, so SYNOD_SECRET(_FILE) would protect nothing; use https, or leave it out",
    );
  const refusal = given.faults.length > 0 ? given.faults.join("\n") : yield* lookingAtFolder(() => importAdvice(peer));
  if (refusal !== undefined) {
    // Other errors are joined to one line, but this one may have commands to copy.
    process.stderr.write(`(error) ${visibleLines(refusal)}\n`);
    return yield* new Refused();
  }
  const tell = (message: string): void =>
    void process.stderr.write(`${formatNotice({ node: 0, event: "started", message }, format)}\n`);
  for (const notice of given.notices) tell(notice);
  for (const place of furtherListen) yield* forward(place, peer.listen, tell);
  // etcd has no flag for this.
  const { backup } = "SYNOD_BACKUP" in process.env ? yield* loadBackupConfig({}, peer.data) : { backup: undefined };
  const isChanging = forcesNewCluster !== (yield* wasForced(peer));
  if (isChanging) yield* requireFree([{ ...peer.listen, flag: "--listen-peer-urls" }, ...etcd.addresses]);
  if (forcesNewCluster) yield* forceOnce(peer, tell);
  const { ended } = yield* startNode({ ...peer, backup }, format, { ...options, etcd });
  if (!forcesNewCluster) yield* allowForcingAgain(peer);
  yield* ended;
});

export const etcdCommand = Command.make(
  "etcd",
  { words: Argument.String("FLAG").pipe(Argument.withDescription("The flags of etcd"), Argument.variadic()) },
  ({ words }) => run(words).pipe(Effect.scoped, failNode),
).pipe(Command.withDescription(description), Command.withShortDescription("runs a member with the flags of etcd"));
