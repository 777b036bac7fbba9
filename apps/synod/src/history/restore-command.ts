/** `synod restore-prefix` gives the keys of a prefix their earlier values, in the running cluster. */
import { NotPermitted } from "@synod/calls/internal";
import { json, plainFlag, wholeNumber } from "@synod/cli/command-line";
import { attempt, failWith, ProgramError, Refused } from "@synod/cli/failure";
import { print } from "@synod/cli/output";
import { pathFlag } from "@synod/cli/path-flag";
import { openLine } from "@synod/cli/progress-line";
import type { KeyValueClient, RemoteCluster } from "@synod/client";
import { keyRangeOf } from "@synod/client/internal";
import { showJson } from "@synod/client/internal/prompt";
import { errorMessage } from "@synod/storage/internal";
import { StoreError, type KeyRecord } from "@synod/store";
import * as Effect from "effect/Effect";
import * as Option from "effect/Option";
import * as Argument from "effect/cli/Argument";
import * as Command from "effect/cli/Command";
import * as Flag from "effect/cli/Flag";
import { rm } from "node:fs/promises";
import { resolve } from "node:path";
import { isConfirmed } from "../confirmation.ts";
import { explained, place, reach, refuse, type Place } from "../connection/reach.ts";
import { timeFlag } from "../time-flag.ts";
import { applyPlan, batchesOf, type Outcome } from "./apply-plan.ts";
import { backupFlags, fromBackup, originOf, type AskedBackup } from "./backup-source.ts";
import { patiently } from "./past.ts";
import { readPlan, targetOf, writePlan, type SavedPlan } from "./plan-file.ts";
import { makePlan, type Records, type RestorePlan } from "./restore-plan.ts";
import { dataOf, showOutcome, showPlan } from "./restore-report.ts";
import { fromHistory, presentRecords, type Point } from "./restore-source.ts";
import { base64, counted, readKey } from "./typed-key.ts";

interface Asked extends Place, AskedBackup {
  readonly word: string;
  readonly base64: boolean;
  readonly time: Option.Option<number>;
  readonly revision: Option.Option<number>;
  readonly onlyMissing: boolean;
  readonly plannedAt: Option.Option<number>;
  readonly planFile: Option.Option<string>;
  readonly dryRun: boolean;
  readonly yes: boolean;
  readonly json: boolean;
}

interface Restore {
  readonly asked: Asked;
  readonly prefix: Uint8Array;
  readonly point: Point;
  readonly cluster: RemoteCluster;
  readonly client: KeyValueClient;
  readonly target: string;
  /** The file for the plan. */
  readonly path: string;
  readonly show: (progress: string) => void;
}

const restorePrefix = Effect.fnUntraced(function* (asked: Asked) {
  const restore = yield* open(asked);
  const saved = yield* attempt(() => savedPlan(restore));
  const range = keyRangeOf({ prefix: restore.prefix });
  const backedUp = saved ? undefined : yield* fromBackup(asked, range, restore.point, restore.cluster.name);
  const plan = saved ?? (yield* attempt(() => explained(restore.cluster, newPlan(restore, backedUp))));
  restore.show("");
  const report = (text: string, outcome?: Outcome) =>
    print(asked.json ? showJson({ answer: { text, data: dataOf(plan, outcome) } }) : text);
  if (saved !== undefined) process.stderr.write(`${restore.path} has the plan of an unfinished restore\n`);
  if (!asked.json) yield* print(showPlan(restore.prefix, plan, asked.dryRun));
  if (plan.steps.length === 0) return yield* report("there is nothing to restore");
  const exactly = `${flagsOf(plan, asked)} --yes`;
  if (asked.dryRun) return yield* report(`nothing was changed; to apply this plan, use ${exactly}`);
  if (!asked.yes && !(yield* isAccepted(plan, asked))) {
    return yield* new ProgramError({ message: `nothing was changed; to apply the plan, use ${exactly}` });
  }
  const outcome = yield* apply(restore, plan, saved !== undefined);
  restore.show("");
  yield* report(showOutcome(outcome), outcome);
  const hasConflicts = outcome.undeleted.length > 0 || outcome.skipped.some(({ reason }) => reason === "writtenSince");
  if (hasConflicts) return yield* new Refused();
});

const open = Effect.fnUntraced(function* (asked: Asked) {
  const { prefix, point } = yield* attempt(async () => ({ prefix: prefixOf(asked), point: pointOf(asked) }));
  const cluster = yield* reach(asked);
  const target = targetOf(cluster.name, prefix);
  const path = resolve(Option.getOrElse(asked.planFile, () => `synod-restore-${target}.plan`));
  const show = yield* openLine("reading the keys");
  return { asked, prefix, point, cluster, client: cluster.client(), target, path, show } satisfies Restore;
});

function prefixOf({ word, base64: isBase64 }: Asked): Uint8Array {
  const prefix = readKey(word, isBase64);
  if (prefix.length > 0) return prefix;
  throw new Error("expected a prefix of at least one character: an empty one would restore every key");
}

function pointOf({ time, revision }: Asked): Point {
  if (Option.isSome(time) && Option.isNone(revision)) return { atMs: time.value };
  if (Option.isSome(revision) && Option.isNone(time)) return { revision: revision.value };
  throw new Error("expected either --time or --revision; synod history KEY shows both");
}

/** The plan of an interrupted restore. Another restore must not replace it, because its source may be gone. */
async function savedPlan({ asked, point, target, path }: Restore): Promise<SavedPlan | undefined> {
  const saved = await readPlan(path);
  if (saved === undefined) return undefined;
  if (saved.target !== target) throw new Error(`${path} is for another cluster or prefix; name another --plan-file`);
  const isSamePoint = "revision" in point ? point.revision === saved.revision : point.atMs === saved.atMs;
  const isSamePlan = Option.getOrElse(asked.plannedAt, () => saved.plannedAt) === saved.plannedAt;
  const isSameOrigin = saved.origin === undefined || saved.origin === (originOf(asked) ?? saved.origin);
  if (isSamePoint && isSamePlan && isSameOrigin && asked.onlyMissing === saved.onlyMissing) return saved;
  const advice = `finish it with ${flagsOf(saved, saved)}, or delete ${path} to give it up`;
  throw new Error(`another restore of this prefix was interrupted: ${advice}`);
}

/** The flags that lead to exactly this plan. */
function flagsOf({ revision, plannedAt }: RestorePlan, { onlyMissing }: Pick<Asked, "onlyMissing">): string {
  return `--revision ${revision} --planned-at ${plannedAt}${onlyMissing ? " --only-missing" : ""}`;
}

async function newPlan(
  { asked, prefix, point, cluster, client, show }: Restore,
  backedUp?: Records,
): Promise<RestorePlan> {
  const range = keyRangeOf({ prefix });
  const counting = async function* (records: Records["records"], which: string): AsyncGenerator<KeyRecord> {
    let count = 0;
    for await (const record of records) {
      if (++count % 100 === 1) show(`reading the ${which} keys: ${count}`);
      yield record;
    }
  };
  const earlier = backedUp ?? (await fromHistory(cluster, client, range, point));
  const revision = Option.getOrUndefined(asked.plannedAt) ?? (await client.revision(patiently)) - 1;
  const present = { revision, records: counting(presentRecords(client, range, revision), "present") };
  const rules = { onlyMissing: asked.onlyMissing, hasLease: (id: bigint) => hasLease(client, id) };
  return makePlan({ ...earlier, records: counting(earlier.records, "earlier") }, present, rules);
}

async function hasLease(client: KeyValueClient, id: bigint): Promise<boolean> {
  try {
    await client.lease(id, patiently);
    return true;
  } catch (failure) {
    if (failure instanceof StoreError && failure.reason === "noLease") return false;
    throw failure;
  }
}

/** Only a person who has seen the plan is asked. */
function isAccepted({ steps }: RestorePlan, { json: asJson }: Asked): Effect.Effect<boolean> {
  if (asJson) return Effect.succeed(false);
  return Effect.promise((signal) => isConfirmed(`Change ${counted(steps.length, "key")}?`, signal));
}

/** A plan of one transaction needs no file, because it takes effect completely or not at all. */
const apply = Effect.fnUntraced(function* (restore: Restore, plan: RestorePlan, isSaved: boolean) {
  const { asked, prefix, point, client, target, path, show } = restore;
  const needsFile = !isSaved && batchesOf(plan.steps).length > 1;
  if (needsFile) {
    show("saving the plan");
    const atMs = "atMs" in point ? point.atMs : null;
    yield* attempt(() =>
      writePlan(path, { ...plan, target, origin: originOf(asked) ?? "", atMs, onlyMissing: asked.onlyMissing }),
    ).pipe(Effect.mapError(({ message }) => new ProgramError({ message: `${message}; name another --plan-file` })));
  }
  const kept = isSaved || needsFile ? `; the plan is in ${path}` : "";
  const advice = `to continue, run the command again with ${flagsOf(plan, asked)}${kept}`;
  const onProgress = (done: number): void => show(`${done} of ${plan.steps.length} keys`);
  return yield* attempt(async () => {
    const outcome = await applyPlan(client, keyRangeOf({ prefix }), plan, onProgress).catch(async (cause: unknown) => {
      if (!(cause instanceof NotPermitted)) throw new Error(`${errorMessage(cause)}; ${advice}`, { cause });
      if (needsFile) await rm(path);
      throw cause;
    });
    if (kept !== "") await rm(path, { force: true });
    return outcome;
  }).pipe(
    Effect.onInterrupt(() =>
      Effect.sync(() => {
        show("");
        process.stderr.write(`the restore was interrupted; ${advice}\n`);
      }),
    ),
  );
});

const revisionFlag = (name: string, description: string): Flag.Flag<Option.Option<number>> =>
  wholeNumber(name, 1, Number.MAX_SAFE_INTEGER).pipe(
    Flag.withMetavar("REVISION"),
    Flag.withDescription(description),
    Flag.optional,
  );

export const restorePrefixCommand = Command.make(
  "restore-prefix",
  {
    word: Argument.String("PREFIX").pipe(Argument.withDescription("The beginning of the keys to restore")),
    time: timeFlag("time").pipe(
      Flag.withDescription('Restore the keys as they were at this time, such as "2026-12-26 05:00" or "1h ago"'),
      Flag.optional,
    ),
    revision: revisionFlag("revision", "Restore the keys as they were after this revision"),
    onlyMissing: plainFlag("only-missing").pipe(
      Flag.withDescription("Only create the keys that are missing; overwrite and delete nothing"),
    ),
    dryRun: plainFlag("dry-run").pipe(Flag.withDescription("Print the whole plan, and change nothing")),
    yes: plainFlag("yes").pipe(Flag.withDescription("Apply the plan without asking")),
    plannedAt: revisionFlag(
      "planned-at",
      "Make the plan that --dry-run printed at this revision. Keys that were written since stay as they are",
    ),
    planFile: pathFlag("plan-file", "file").pipe(
      Flag.withMetavar("FILE"),
      Flag.withDescription("Where a large plan is kept until it is applied. Default: a file in the current folder"),
      Flag.optional,
    ),
    ...backupFlags,
    base64: base64("PREFIX"),
    json,
    ...place,
  },
  Effect.fnUntraced(
    function* (asked: Asked) {
      yield* restorePrefix(asked).pipe(
        Effect.catchTag("ProgramError", ({ message }) => refuse({ refusal: message }, asked.json)),
      );
    },
    Effect.scoped,
    failWith,
  ),
).pipe(
  Command.withDescription(
    "Give the keys that begin with PREFIX the values of an earlier time or revision, while the cluster serves. It first prints what would change, and asks",
  ),
  Command.withShortDescription("restores the keys of a prefix as of a time or a revision"),
);
