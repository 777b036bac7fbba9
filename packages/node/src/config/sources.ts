/**
 * Reads settings from a file, the environment and flags. A flag replaces a variable, and a variable replaces the file.
 */
import { nearest } from "@synod/calls/internal";
import { errorCode, errorMessage } from "@synod/storage/internal";
import { lstatSync, readdirSync } from "node:fs";
import { join, resolve } from "node:path";
import { Settings, SettingsFile, variableName, type Variable } from "./settings.ts";
import { clientVariables, nodeVariables } from "./variables.ts";

export interface Sources<Flag extends string> {
  /** The path of a file in YAML or JSON; by default, the value of SYNOD_CONFIG. */
  readonly file?: string | undefined;
  /** `process.env` by default. */
  readonly environment?: Environment;
  /** The flags as typed, by their names without dashes. */
  readonly flags?: Readonly<Partial<Record<Flag, string | undefined>>>;
}

type Environment = Readonly<Record<string, string | undefined>>;

export interface Read {
  readonly settings: Settings;
  /** Why the file could not be read. Missing settings are not reported in this case. */
  readonly unread: readonly string[];
  /** Names that are almost right, and values that are empty by mistake. */
  readonly misspelt: readonly string[];
  /** Whether there is no file, no variable and no flag. */
  readonly isEmpty: boolean;
}

/**
 * The message when there are no settings at all, which replaces a list of all missing ones.
 *
 * @param example a file that `synod init` creates
 */
export function nothingGiven(example: string): string {
  return `there is no configuration: synod init creates one, such as ${example}; name the file with --config or SYNOD_CONFIG`;
}

/** @param usualFile the file in the working directory that is read if no other is named */
export function readSources(
  { environment = process.env, file = environment["SYNOD_CONFIG"]?.trim() || undefined, flags = {} }: Sources<string>,
  variables: readonly Variable[],
  usualFile?: string,
): Read {
  const named = file ?? usualFile;
  const read = named === undefined ? undefined : readFile(resolve(named), file === undefined);
  const settings = new Settings(read instanceof SettingsFile ? read : undefined);
  let isEmpty = read === undefined;
  for (const variable of variables) {
    const name = variableName(variable);
    const text = environment[name]?.trim() ?? "";
    if (text === "") continue;
    settings.set(variable, text, name);
    isEmpty = false;
  }
  for (const variable of variables) {
    const typed = flags[variable.name];
    if (typed === undefined) continue;
    settings.set(variable, typed, `--${variable.name}`);
    isEmpty = false;
  }
  const unread = read instanceof SettingsFile ? read.faults : read === undefined ? [] : [read];
  const empty = variables.flatMap((variable) => emptyFaultOf(variable, settings, environment, flags));
  const misspelt = [...misspeltIn(environment), ...empty];
  return { settings, unread, misspelt, isEmpty };
}

/** A template leaves a value empty if its own variable is not set. That must not turn a protection off. */
function emptyFaultOf(variable: Variable, settings: Settings, environment: Environment, flags: object): string[] {
  const { name, path, protects } = variable;
  if (protects === undefined || settings.at(path) !== undefined) return [];
  const section = settings.at(path.slice(0, -1));
  // Without a backup, its key protects nothing.
  if (typeof section !== "object" && name !== "backup") return [];
  const isInFile = section === undefined ? name in settings.all : String(path.at(-1)) in Object(section);
  const where = [
    isInFile && `${settings.originOf(path).where}: ${path.join(".")}`,
    name in flags && name,
    environment[variableName(variable)] !== undefined && variableName(variable),
  ].find(Boolean);
  return where ? [`${where}: it is empty, so ${protects}; give it a value, or leave it out`] : [];
}

/** The secret of the peers, if a variable has it. */
export function secretIn({ environment = process.env }: Sources<string>): string | undefined {
  return environment["SYNOD_SECRET"] || undefined;
}

/** With `tls: plain`, a secret would only seem to protect. @param secret from the environment or a program */
export function plainFaults(settings: Settings, secret: string | undefined): readonly string[] {
  const isPlain =
    String(settings.at(["tls"]))
      .trim()
      .toLowerCase() === "plain";
  if (!isPlain || (secret === undefined && !("secretFile" in settings.all))) return [];
  const source =
    "secretFile" in settings.all ? settings.originOf(["secretFile"]).where : "SYNOD_SECRET or the option secret";
  const { where } = settings.originOf(["tls"]);
  return [`${where}: tls is plain, so the secret (${source}) would protect nothing; leave one of them out`];
}

const allNames = ["SYNOD_CONFIG", "SYNOD_SECRET", ...[...nodeVariables, ...clientVariables].map(variableName)];

/**
 * Finds variables whose names are almost right. Others are ignored, because they may belong to someone else: for a
 * service named `synod`, Kubernetes sets SYNOD_SERVICE_HOST.
 */
function misspeltIn(environment: Environment): readonly string[] {
  const strangers = Object.keys(environment).filter((name) => /^synod_/i.test(name) && !allNames.includes(name));
  return strangers.flatMap((name) => {
    const meant = nearest(name, allNames, 2);
    return meant === undefined || isOtherWord(name, meant)
      ? []
      : [`${name}: there is no such variable; did you mean ${meant}?`];
  });
}

/** Short words differ in few letters: SYNOD_URL is not a misspelt SYNOD_CRL. Only their letter case and order may be wrong. */
function isOtherWord(name: string, meant: string): boolean {
  const lettersOf = (word: string): string => [...word.toUpperCase()].sort().join("");
  return meant.length <= "SYNOD_NODE".length && lettersOf(name) !== lettersOf(meant);
}

/** The file, or the reason why it cannot be read; undefined when it does not exist and `mayBeMissing` is true. */
function readFile(path: string, mayBeMissing: boolean): SettingsFile | string | undefined {
  try {
    return new SettingsFile(path);
  } catch (cause) {
    if (mayBeMissing && (errorCode(cause) === "ENOENT" || isInClosedFolder(path))) return undefined;
    const names = errorCode(cause) === "EISDIR" ? readdirSync(path) : [];
    const inside = ["synod.yaml", "node.yaml"].find((name) => names.includes(name));
    return `${path}: cannot be read: ${showCause(cause)}${inside === undefined ? "" : `; did you mean ${join(path, inside)}?`}`;
  }
}

/** After `sudo -u`, the user may not be allowed to look into the working directory. */
function isInClosedFolder(path: string): boolean {
  try {
    lstatSync(path);
    return false;
  } catch (cause) {
    return errorCode(cause) === "EACCES";
  }
}

/** Describes common system errors in plain words. */
export function showCause(cause: unknown): string {
  const known: Readonly<Record<string, string>> = {
    ENOENT: "there is no such file",
    EACCES: "its permissions do not allow it",
    EISDIR: "it is a folder",
  };
  return known[errorCode(cause) ?? ""] ?? errorMessage(cause);
}
