/** Reads etcd's flags, its variables and its configuration file. As in etcd, a file replaces the other two. */
import { nearest } from "@synod/calls/internal";
import { readYaml } from "@synod/node/internal";
import { errorMessage } from "@synod/storage/internal";
import { allFlags, supported, switches } from "./flags.ts";

export interface GivenValue {
  /** Without spaces and line ends around it. */
  readonly text: string;
  /** The flag, variable or key, as the user wrote it. */
  readonly where: string;
}

export interface Given {
  /** By the names of the flags. */
  readonly values: Map<string, GivenValue>;
  /** Lines for the log, and reasons not to start. */
  readonly notices: string[];
  readonly faults: string[];
}

export function readGiven(words: readonly string[], environment: Readonly<Record<string, string | undefined>>): Given {
  const given: Given = { values: new Map(), notices: [], faults: [] };
  readVariables(environment, given);
  readFlags(words, given);
  const file = given.values.get("config-file")?.text ?? "";
  if (file === "" || given.values.has("version") || given.values.has("help")) return given;
  const others = [...given.values].filter(([name]) => name !== "config-file").map(([, { where }]) => where);
  if (others.length > 0) given.notices.push(`${file} has all settings, so these are ignored: ${others.join(", ")}`);
  given.values.clear();
  readFile(file, given);
  return given;
}

/** Many flags had this prefix before etcd 3.6. */
const flagOf = (name: string): string => name.replace(/^experimental-/, "");

function readVariables(environment: Readonly<Record<string, string | undefined>>, { values, notices }: Given): void {
  const unknown: string[] = [];
  for (const [where, text = ""] of Object.entries(environment)) {
    if (!where.startsWith("ETCD_") || (text === "" && where !== "ETCD_DATA_DIR")) continue;
    const name = flagOf(where.slice("ETCD_".length).toLowerCase().replaceAll("_", "-"));
    // Images use ETCD_VERSION for the version that they contain.
    if (allFlags.includes(name) && name !== "version") values.set(name, { text: text.trim(), where });
    else unknown.push(where);
  }
  if (unknown.length > 0)
    notices.push(`these variables are no settings of etcd, and are ignored: ${unknown.join(", ")}`);
}

function readFlags(words: readonly string[], { values, faults }: Given): void {
  const rest = words.at(-1) === "--" ? words.slice(0, -1) : [...words];
  for (let word = rest.shift(); word !== undefined; word = rest.shift()) {
    const [, typed, attached] = /^--?([^-=][^=]*)(?:=(.*))?$/s.exec(word) ?? [];
    if (typed === undefined)
      return void faults.push(`${word}: expected a flag; a switch takes its value as --flag=false`);
    const name = typed === "h" ? "help" : flagOf(typed);
    if (!allFlags.includes(name)) {
      const meant = nearest(name, allFlags, 2);
      return void faults.push(
        `--${typed}: etcd has no such flag${meant === undefined ? "" : `; did you mean --${meant}?`}`,
      );
    }
    const text = attached ?? (switches.includes(name) ? "true" : rest.shift());
    if (text === undefined) faults.push(`--${typed}: expected a value`);
    else values.set(name, { text: text.trim(), where: `--${typed}` });
  }
}

/** The sections of the file with the settings of TLS, and the prefix of their flags. */
const sections = new Map([
  ["client-transport-security", ""],
  ["peer-transport-security", "peer-"],
]);

function readFile(file: string, { values, notices, faults }: Given): void {
  let content: unknown;
  try {
    content = readYaml(file) ?? {};
  } catch (failure) {
    return void faults.push(`${file}: cannot be read: ${errorMessage(failure)}`);
  }
  if (!isRecord(content)) return void faults.push(`${file}: expected settings such as "name: default"`);
  const take = (name: string, value: unknown, key: string): void => {
    const text = textOf(name, value);
    const where = `${key} in ${file}`;
    if (text === "") return;
    // A template that was not filled in, such as {{ name }}, is a mapping in YAML.
    if (supported.some((flag) => flag === name) && [value].flat().some(isRecord))
      faults.push(`${where}: expected a value, got a mapping; if it is a template, fill it in`);
    else if (allFlags.includes(name)) values.set(name, { text, where });
    else notices.push(`${where} is no setting of etcd, and is ignored`);
  };
  // etcd ignores the letter case of keys.
  for (const [key, value] of Object.entries(content)) {
    const prefix = sections.get(key.toLowerCase());
    if (key.toLowerCase() === "discovery-config")
      take("discovery-endpoints", fieldOf(fieldOf(value, "client"), "endpoints"), key);
    else if (prefix === undefined) take(flagOf(key.toLowerCase()), value, key);
    else if (value !== null && !isRecord(value)) faults.push(`${key} in ${file}: expected settings such as cert-file`);
    else
      for (const [inner, each] of Object.entries(value ?? {}))
        take(tlsFlagOf(prefix, inner.toLowerCase()), each, `${key}.${inner}`);
  }
}

/** A value of the file, as a flag would have it. */
function textOf(name: string, value: unknown): string {
  const text = String(value ?? "").trim();
  // A duration is a number of nanoseconds there.
  if (name === "watch-progress-notify-interval" && typeof value === "number") return `${text}ns`;
  // etcd reads YAML 1.1, which has more words for true and false.
  return switches.includes(name) ? text.replace(/^(y|yes|on)$/i, "true").replace(/^(n|no|off)$/i, "false") : text;
}

function tlsFlagOf(prefix: string, key: string): string {
  if (key.startsWith("allowed-")) return `${prefix || "client-"}cert-${key}`;
  return key === "crl-file" ? `${prefix || "client-"}${key}` : `${prefix}${key}`;
}

function fieldOf(section: unknown, name: string): unknown {
  return isRecord(section) ? Object.entries(section).find(([key]) => key.toLowerCase() === name)?.[1] : undefined;
}

function isRecord(value: unknown): value is Readonly<Record<string, unknown>> {
  return typeof value === "object" && value !== null && !Array.isArray(value);
}
