/** `synod history KEY` prints the changes of a key that the store still has, with their times. */
import { json, wholeNumber } from "@synod/cli/command-line";
import { attempt } from "@synod/cli/failure";
import { print } from "@synod/cli/output";
import { showJson, textOrBase64, visibleBytes } from "@synod/client/internal/prompt";
import type { TimeMark } from "@synod/node-state/internal";
import type { KeyChange } from "@synod/store/internal";
import * as Effect from "effect/Effect";
import * as Option from "effect/Option";
import * as Argument from "effect/cli/Argument";
import * as Command from "effect/cli/Command";
import * as Flag from "effect/cli/Flag";
import { explained, following, place, reach, type Place } from "../connection/reach.ts";
import { showTime } from "../time-flag.ts";
import { readHistory, readVersion, timeOf, type KeyHistory } from "./key-history.ts";
import { marksOf } from "./past.ts";
import { base64, counted, isShortened, readKey, shortValue } from "./typed-key.ts";

function showHistory({ begin, before, omitted, changes }: KeyHistory, marks: readonly TimeMark[]): string {
  const marked = marks.at(-1)?.revision ?? Infinity;
  const when = (revision: number): string => {
    const atMs = timeOf(marks, revision);
    return atMs !== undefined ? showTime(atMs) : revision > marked ? "just now" : "time unknown";
  };
  const width = String(changes.at(-1)?.record.modRevision ?? begin).length;
  const line = (time: string, { kind, record: { modRevision, value, lease } }: KeyChange): string => {
    const what = kind === "delete" ? "delete" : `put ${shortValue(value)}${lease === 0n ? "" : ` (lease ${lease})`}`;
    return `${time.padEnd(showTime(0).length)}  revision ${String(modRevision).padEnd(width)}  ${what}`;
  };
  const hasCut = [before, ...changes.map(({ record }) => record)].some((each) => each && isShortened(each.value));
  return [
    `the history begins at revision ${begin} (${when(begin)})`,
    ...(before === undefined ? [] : [line("before the history", { kind: "put", record: before })]),
    ...(omitted === 0 ? [] : [`... ${counted(omitted, "change")} not shown; a higher --limit shows them`]),
    ...changes.map((change) => line(when(change.record.modRevision), change)),
    ...(changes.length > 0 ? [] : [`the key has not ${before === undefined ? "existed" : "changed"} since then`]),
    ...(hasCut ? ["long values are cut; --revision N prints one whole"] : []),
  ].join("\n");
}

function dataOf({ begin, before, omitted, changes }: KeyHistory, marks: readonly TimeMark[]): object {
  const point = (revision: number): object => {
    const atMs = timeOf(marks, revision);
    return { revision, time: atMs === undefined ? null : new Date(atMs).toISOString() };
  };
  const version = ({ kind, record: { modRevision, value, lease } }: KeyChange): object => ({
    ...point(modRevision),
    value: kind === "delete" ? null : textOrBase64(value),
    lease: lease === 0n ? null : String(lease),
  });
  return {
    begin: point(begin),
    before: before === undefined ? null : version({ kind: "put", record: before }),
    omitted,
    changes: changes.map(version),
  };
}

interface Asked extends Place {
  readonly word: string;
  readonly base64: boolean;
  readonly limit: number;
  readonly revision: Option.Option<number>;
  readonly json: boolean;
}

const printHistory = Effect.fnUntraced(function* ({
  word,
  base64: isBase64,
  limit,
  revision,
  json: asJson,
  ...flags
}: Asked) {
  const key = yield* attempt(async () => readKey(word, isBase64));
  const cluster = yield* reach(flags);
  const shown = yield* attempt(async () => {
    if (Option.isSome(revision)) {
      const value = await explained(cluster, readVersion(cluster.client(), key, revision.value));
      if (value === undefined)
        throw new Error(
          `the history has no put of this key at revision ${revision.value}; list them without --revision`,
        );
      return asJson ? showJson({ answer: { text: "", data: { value: textOrBase64(value) } } }) : visibleBytes(value);
    }
    const history = await explained(cluster, readHistory(cluster.client(), key, limit));
    const recorded = await marksOf(cluster);
    if (typeof recorded === "string") process.stderr.write(`${recorded}\n`);
    const marks = typeof recorded === "string" ? [] : recorded;
    return asJson ? showJson({ answer: { text: "", data: dataOf(history, marks) } }) : showHistory(history, marks);
  });
  yield* print(shown);
});

export const historyCommand = Command.make(
  "history",
  {
    word: Argument.String("KEY").pipe(Argument.withDescription("The key, which may have been deleted")),
    limit: wholeNumber("limit", 1, Number.MAX_SAFE_INTEGER).pipe(
      Flag.withDescription("Print only this many changes, the newest ones. Default: 100"),
      Flag.withDefault(100),
    ),
    revision: wholeNumber("revision", 1, Number.MAX_SAFE_INTEGER).pipe(
      Flag.withDescription("Print only the whole value that this revision has put"),
      Flag.optional,
    ),
    base64: base64("KEY"),
    json: json.pipe(Flag.withDescription("Print one JSON value, with whole values")),
    ...place,
  },
  following(printHistory),
).pipe(
  Command.withDescription(
    "Print the changes of a key that the cluster still has, oldest first, each with its time, revision and value",
  ),
  Command.withShortDescription("prints when a key changed"),
);
