/** Checks all settings against a schema. Reports each fault with its place, the expected value and the actual one. */
import { ConfigurationError, nearest } from "@synod/calls/internal";
import * as Effect from "effect/Effect";
import * as Result from "effect/Result";
import * as Schema from "effect/Schema";
import * as SchemaIssue from "effect/SchemaIssue";
import type { Path, Setting, SettingMap, Settings } from "./settings.ts";

/** A fault of one setting, as a sentence. */
function faultOf(settings: Pick<Settings, "originOf">, path: Path, message: string): string {
  const { where, saidNames } = settings.originOf(path);
  const name = path.slice(saidNames).join(".");
  // Some messages already begin with the name of the setting.
  const parts = [where, message.startsWith(`${name}: `) ? "" : name, message];
  return parts.filter((part) => part !== "").join(": ");
}

/** A setting that contradicts other settings, and a message. */
export type Conflict = readonly [path: Path, message: string];

export function showConflicts(settings: Settings, conflicts: Iterable<Conflict>): readonly string[] {
  return Array.from(conflicts, ([path, message]) => faultOf(settings, path, message));
}

/** Throws one error that lists all faults, one per line; does nothing if there are none. */
export function failWithAll(faults: readonly string[]): Effect.Effect<void, ConfigurationError> {
  return faults.length === 0 ? Effect.void : Effect.fail(new ConfigurationError({ message: faults.join(";\n") }));
}

export interface Checked<Values> {
  /** The checked settings; undefined when there are faults. */
  readonly whole: Values | undefined;
  /** The valid settings. They are also checked against each other, so that all faults can be reported at once. */
  readonly sound: Partial<Values>;
  readonly faults: readonly string[];
}

/** Checks each setting, and reports unknown ones. */
export function check<const Fields extends Schema.Struct.Fields>(
  fields: Fields,
  settings: Pick<Settings, "all" | "originOf">,
): Checked<Schema.Struct.Type<Fields>> {
  type Values = Schema.Struct.Type<Fields>;
  const decode = (some: Schema.Struct.Fields, all: SettingMap) =>
    Schema.decodeUnknownResult(Schema.Struct(some) as unknown as Schema.Codec<Values>)(all, {
      errors: "all",
      onExcessProperty: "error",
    });
  const result = decode(fields, settings.all);
  if (Result.isSuccess(result)) return { whole: result.success, sound: result.success, faults: [] };
  const leaves = [...leavesOf(result.failure.issue, [])];
  const isSound = ([name]: readonly [string, unknown]): boolean => !leaves.some(([[outer]]) => outer === name);
  const sound = decode(
    Object.fromEntries(Object.entries(fields).filter(isSound)),
    Object.fromEntries(Object.entries(settings.all).filter(isSound)),
  );
  return {
    whole: undefined,
    sound: Result.isSuccess(sound) ? sound.success : {},
    faults: leaves.map(([path, leaf]) => faultOf(settings, path, showLeaf(leaf, path, settings.all))),
  };
}

type Issue = SchemaIssue.Issue;

function* leavesOf(issue: Issue, path: Path): Generator<readonly [Path, Issue]> {
  if (issue._tag === "Pointer") yield* leavesOf(issue.issue, [...path, ...issue.path]);
  else if (issue._tag === "Filter" || issue._tag === "Encoding") yield* leavesOf(issue.issue, path);
  else if ("issues" in issue && issue.issues.length > 0) for (const each of issue.issues) yield* leavesOf(each, path);
  else yield [path, issue];
}

const format = SchemaIssue.makeFormatterStandardSchemaV1();

function showLeaf(leaf: Issue, path: Path, all: Setting): string {
  if (leaf._tag === "UnexpectedKey") {
    const names = leaf.ast._tag === "Objects" ? leaf.ast.propertySignatures.map(({ name }) => String(name)) : [];
    const meant = nearest(String(path.at(-1)), names);
    return `there is no such setting; ${meant === undefined ? `expected one of ${names.join(", ")}` : `did you mean ${meant}?`}`;
  }
  const message = format(leaf)
    .issues.map((each) => each.message)
    .join("; ");
  return leaf._tag === "MissingKey" ? `missing; ${message}` : `${message}${showFound(path, all)}`;
}

/** The values of these settings never appear in messages, even if they were written in the wrong place. */
const secrets: Path = ["clients", "token"];

function showFound(path: Path, all: Setting): string {
  const found = path.reduce<unknown>((outer, name) => Object(outer)[name], all);
  if (secrets.includes(path[0] ?? "")) return "";
  if (found === undefined) return "; got nothing";
  const shown = JSON.stringify(found);
  return `; got ${shown.length > 80 ? `${shown.slice(0, 80)}...` : shown}`;
}
