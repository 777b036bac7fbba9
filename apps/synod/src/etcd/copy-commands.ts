/** `synod import` and `synod export`: copy data between a cluster and an etcd, or a snapshot of an etcd. */
import { CommandRefused } from "@synod/calls/internal";
import { json, plainFlag } from "@synod/cli/command-line";
import { attempt, failWith, ProgramError, Unfinished } from "@synod/cli/failure";
import { print } from "@synod/cli/output";
import { pathFlag } from "@synod/cli/path-flag";
import { openLine } from "@synod/cli/progress-line";
import { visibleData } from "@synod/client/internal/prompt";
import { EtcdConnection, exportToEtcd, type EtcdAddress, type EtcdStore } from "@synod/etcd";
import {
  awaitNewestWrites,
  exportSnapshot,
  followEtcd,
  ImportRefused,
  importSnapshot,
  isTemporary,
  NoBoltFile,
  storedAccounts,
  temporarySnapshot,
  withMajorityFirst,
  type Followed,
  type FollowProgress,
} from "@synod/etcd/internal";
import { readTextFile } from "@synod/node/internal";
import { LimitError } from "@synod/replica";
import { errorCode, errorMessage } from "@synod/storage/internal";
import * as Console from "effect/Console";
import * as Effect from "effect/Effect";
import * as Option from "effect/Option";
import type * as Scope from "effect/Scope";
import * as Command from "effect/cli/Command";
import * as Flag from "effect/cli/Flag";
import { tmpdir } from "node:os";
import { resolve } from "node:path";
import { place, reach, type Place } from "../connection/reach.ts";
import { writeBackup } from "../connection/write-backup.ts";
import { endpointsOf } from "./endpoints.ts";

/** The flags for connecting to an etcd. */
const etcdFlags = {
  etcdAuthority: pathFlag("etcd-authority", "file").pipe(
    Flag.withMetavar("FILE"),
    Flag.withDescription("The certificate of the authority that signed the certificate of etcd"),
    Flag.optional,
  ),
  etcdCertificate: pathFlag("etcd-certificate", "file").pipe(
    Flag.withMetavar("FILE"),
    Flag.withDescription("The client certificate for etcd"),
    Flag.optional,
  ),
  etcdKey: pathFlag("etcd-key", "file").pipe(
    Flag.withMetavar("FILE"),
    Flag.withDescription("The key of the client certificate for etcd"),
    Flag.optional,
  ),
  etcdUser: Flag.String("etcd-user").pipe(
    Flag.withMetavar("NAME:PASSWORD"),
    Flag.withDescription("The etcd user, who needs the role root. The variable ETCDCTL_USER can name it instead"),
    Flag.optional,
  ),
};

type Shown = { readonly [Name in keyof typeof etcdFlags]: Option.Option<string> };
type Asked = Place & Shown & { readonly where: string; readonly json: boolean };

/** An interrupted effect drops its errors. Only a defect changes the exit code. */
const unfinished = Effect.die(new Unfinished());

const stoppedEarly = Effect.andThen(
  Console.error("stopped before the cluster answered, so nothing was copied; run the command again"),
  unfinished,
);

const importEtcd = Effect.fnUntraced(
  function* ({ where, json: asJson, follow, ...flags }: Asked & { readonly follow: boolean }) {
    const endpoints = yield* endpointsOf(where);
    if (follow && endpoints === undefined) {
      return yield* new ProgramError({
        message: `--follow needs the endpoints of a running etcd, not the file ${where}`,
      });
    }
    const cluster = yield* Effect.onInterrupt(reach(flags), () => (follow ? stoppedEarly : Effect.void));
    const client = yield* Effect.acquireRelease(
      Effect.sync(() => cluster.client()),
      (opened) => Effect.sync(() => opened.close()),
    );
    const show = yield* openLine("connecting");
    if (follow && endpoints !== undefined) {
      return yield* followUntilStopped(yield* addressOf(endpoints, flags), client, asJson, show);
    }
    const etcd = endpoints && (yield* open(endpoints, flags));
    const download = async (from: EtcdConnection) => {
      await awaitNewestWrites(from);
      return temporarySnapshot(from, (bytes) => show(`received ${bytes} bytes`));
    };
    const file = etcd === undefined ? resolve(where) : () => download(etcd);
    const copied = yield* attemptCopy(where, () =>
      importSnapshot(file, client, (done, keys) => show(`${done} of ${keys} keys`), { onNotice: noticeAbove(show) }),
    );
    const { keys, leases, users, revision } = copied;
    const text = `copied ${keys} keys, ${leases} leases and ${users} users from ${where}, as they were at revision ${revision}`;
    show("");
    yield* print(asJson ? JSON.stringify(copied) : text);
  },
  Effect.scoped,
  failWith,
);

/** Returns a function that prints a notice on stderr in place of the progress line. */
const noticeAbove =
  (show: (text: string) => void) =>
  (text: string): void => {
    show("");
    process.stderr.write(`${visibleData(text)}\n`);
  };

/** Follows until SIGINT or SIGTERM. Then it copies the last changes, and prints how far it has come. It fails if some may be missing. */
const followUntilStopped = Effect.fnUntraced(function* (
  address: EtcdAddress,
  store: EtcdStore,
  asJson: boolean,
  show: (text: string) => void,
) {
  const where = address.endpoints.join(",");
  const onNotice = noticeAbove(show);
  let hasCaughtUp = false;
  let lastLine = "";
  // Under constant writes it is always a little behind, so it has caught up when it has what etcd had one report ago.
  let reported = Infinity;
  const onProgress = (progress: FollowProgress): void => {
    if (progress.phase === "following") {
      const isClose = progress.behind === 0 || progress.revision >= reported;
      reported = progress.revision + (progress.behind ?? Infinity);
      if (isClose && !hasCaughtUp) {
        hasCaughtUp = true;
        onNotice(
          `caught up at revision ${progress.revision}; to switch over, stop the writes to etcd, then this command`,
        );
      }
      const line = jsonOf(progress, false);
      // A slow reader misses lines, so that they do not pile up.
      if (asJson && line !== lastLine && !process.stdout.writableNeedDrain) {
        lastLine = line;
        show("");
        void Effect.runPromiseExit(print(line));
      }
    }
    show(progressText(progress));
  };
  const stop = new AbortController();
  const following = followEtcd(address, store, { signal: stop.signal, onProgress, onNotice });
  const finish = Effect.gen(function* () {
    stop.abort();
    const followed = yield* attemptCopy(where, () => following);
    const rest = followed.behind === 0 ? "all that etcd had" : "but etcd may have later changes";
    show("");
    yield* print(asJson ? jsonOf(followed, true) : `copied ${where} up to revision ${followed.revision}, ${rest}`);
    return followed.behind === 0;
  }).pipe(
    Effect.catch(({ message }) => Effect.sync(() => (onNotice(message), false))),
    Effect.flatMap((isComplete) => (isComplete ? Effect.void : unfinished)),
  );
  yield* Effect.onInterrupt(
    attemptCopy(where, () => following),
    () => finish,
  );
});

function jsonOf({ revision, behind }: Followed, stopped: boolean): string {
  return JSON.stringify({ revision, behind: behind ?? null, stopped });
}

function progressText(progress: FollowProgress): string {
  if (progress.phase === "downloading") return `received ${progress.receivedBytes} bytes`;
  if (progress.phase === "copying") return `${progress.copied} of ${progress.keys} keys`;
  const { revision, behind } = progress;
  if (behind === undefined) return `revision ${revision}, waiting for etcd`;
  return `revision ${revision}, ${behind === 0 ? "up to date" : `${behind} behind etcd`}`;
}

const loginsAreOff =
  "the cluster requires logins, but an export does not turn them on in etcd; unless they are on, run: etcdctl auth enable";

const keptPassword = (name: string): string =>
  `etcd already had the user ${name}; if an earlier export has added it, it may still need a password: etcdctl user passwd ${name}`;

const exportEtcd = Effect.fnUntraced(
  function* ({ where, json: asJson, ...flags }: Asked) {
    const endpoints = yield* endpointsOf(where);
    const cluster = yield* reach(flags);
    const client = yield* Effect.acquireRelease(
      Effect.sync(() => cluster.client()),
      (opened) => Effect.sync(() => opened.close()),
    );
    const show = yield* openLine("connecting");
    if (endpoints === undefined) {
      const written = yield* attempt(async () => {
        const { keys, revision, parts } = await exportSnapshot(client);
        return { keys, revision, ...(await writeBackup(resolve(where), streamed(parts))) };
      });
      const { path, sizeBytes, keys, revision } = written;
      const text = `wrote ${path}: ${keys} keys as they were at revision ${revision}, ${sizeBytes} bytes`;
      return yield* print(asJson ? JSON.stringify(written) : text);
    }
    const etcd = yield* open(endpoints, flags);
    const copied = yield* attemptCopy(where, () => exportToEtcd(client, etcd, (done) => show(`${done} keys`)));
    const { keys, leases, users, withoutPassword } = copied;
    const accounts = yield* attempt(() => storedAccounts(client));
    if (accounts.isEnabled) noticeAbove(show)(loginsAreOff);
    for (const [name, { password }] of Object.entries(accounts.users))
      if (password !== undefined && !withoutPassword.includes(name)) noticeAbove(show)(keptPassword(name));
    const next = withoutPassword.map((name) => `\ngive ${name} a password: etcdctl user passwd ${name}`).join("");
    yield* print(
      asJson ? JSON.stringify(copied) : `copied ${keys} keys, ${leases} leases and ${users} users to ${where}${next}`,
    );
  },
  Effect.scoped,
  failWith,
);

async function* streamed(parts: Iterable<Uint8Array>): AsyncGenerator<Uint8Array, void> {
  yield* parts;
}

const open = Effect.fnUntraced(function* (
  endpoints: readonly string[],
  flags: Shown,
): Effect.fn.Return<EtcdConnection, ProgramError, Scope.Scope> {
  const address = yield* addressOf(endpoints, flags);
  return yield* Effect.acquireRelease(
    attempt(async () => EtcdConnection.open(await withMajorityFirst(address))),
    (opened) => Effect.sync(() => opened[Symbol.dispose]()),
  );
});

function addressOf(
  endpoints: readonly string[],
  { etcdAuthority, etcdCertificate, etcdKey, etcdUser }: Shown,
): Effect.Effect<EtcdAddress, ProgramError> {
  return attempt(async (): Promise<EtcdAddress> => {
    const files = { ca: etcdAuthority, cert: etcdCertificate, key: etcdKey };
    const keys = Object.entries(files).flatMap(([name, file]) =>
      Option.isSome(file) ? [[name, readTextFile(file.value)] as const] : [],
    );
    const [, name, password = ""] =
      /^([^:]+)(?::(.*))?$/s.exec(Option.getOrElse(etcdUser, () => process.env["ETCDCTL_USER"] ?? "")) ?? [];
    return {
      endpoints,
      ...(keys.length === 0 ? {} : { tls: Object.fromEntries(keys) }),
      ...(name === undefined ? {} : { user: { name, password } }),
    };
  });
}

/** Adds to an error that the copy can be continued. */
function attemptCopy<Done>(place: string, run: () => Promise<Done>): Effect.Effect<Done, ProgramError> {
  return attempt(async () => {
    try {
      return await run();
    } catch (failure) {
      // The only file that a copy writes is the snapshot of an etcd.
      if (["ENOSPC", "EDQUOT"].includes(errorCode(failure) ?? "")) {
        const message = `${tmpdir()} has no room for the snapshot of ${place}: make room, or name another folder in TMPDIR`;
        throw new Error(message, { cause: failure });
      }
      const isFile = failure instanceof NoBoltFile || (errorCode(failure) !== undefined && !isTemporary(failure));
      const isFinal = isFile || [LimitError, CommandRefused, ImportRefused].some((final) => failure instanceof final);
      const advice = isFinal ? "" : "; run the command again to continue";
      throw new Error(`${place}: ${errorMessage(failure)}${advice}`, { cause: failure });
    }
  });
}

const where = (name: string, description: string): Flag.Flag<string> =>
  Flag.String(name).pipe(Flag.withMetavar("HOST:PORT,...|FILE"), Flag.withDescription(description));

export const copyCommands = [
  Command.make(
    "import",
    {
      where: where(
        "from-etcd",
        "The endpoints of etcd, a file from etcdctl snapshot save, or member/snap/db in its data folder",
      ),
      follow: plainFlag("follow").pipe(
        Flag.withDescription("Keep copying the changes, deletions and leases of etcd until this command is stopped"),
      ),
      ...etcdFlags,
      json,
      ...place,
    },
    importEtcd,
  ).pipe(
    Command.withDescription(
      "Copy all keys, leases, users and roles of an etcd into the cluster. A new cluster gets the revisions of etcd; in another one, they are higher, and other data is kept",
    ),
    Command.withShortDescription("copies all data of etcd into the cluster"),
  ),
  Command.make(
    "export",
    {
      where: where("to-etcd", "The endpoints of etcd, or a file to write for etcdctl snapshot restore"),
      ...etcdFlags,
      json,
      ...place,
    },
    exportEtcd,
  ).pipe(
    Command.withDescription(
      "Copy all keys, leases, users and roles of the cluster to an etcd, or to a snapshot for a new etcd",
    ),
    Command.withShortDescription("copies all data of the cluster to etcd"),
  ),
];
