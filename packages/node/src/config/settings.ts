/**
 * Settings as text, each with the place where it was written: a file, an environment variable or a flag. A flag
 * replaces a variable, and a variable replaces the file.
 */
import { statSync } from "node:fs";
import { homedir } from "node:os";
import { dirname, resolve } from "node:path";
import { isMap, isScalar, isSeq, LineCounter, parseDocument, visit, type Document, type Node } from "yaml";
import { oneDocument, readTextFile } from "./text-file.ts";

/** The text, list or map that was written; undefined for a name without a value. */
export type Setting = string | undefined | readonly Setting[] | SettingMap;
export interface SettingMap {
  readonly [name: string]: Setting;
}

/** The way to a setting: names in maps and positions in lists, beginning with the outermost one. */
export type Path = readonly PropertyKey[];

/** The place where a setting was written, and the folder to which its relative paths refer. */
export interface Origin {
  /** The place as people know it, such as `node.yaml:7`; empty when there is none. */
  readonly where: string;
  /** How many names at the beginning of the path are already part of `where`. */
  readonly saidNames: number;
  readonly folder: string;
}

/** A setting that can also be given by an environment variable or a flag. */
export interface Variable {
  /** The name of the flag, such as `segment-bytes`. The variable is then SYNOD_SEGMENT_BYTES. */
  readonly name: string;
  readonly path: readonly string[];
  /** "list" for values written as `a,b`, "map" for `a=b,c=d`; plain text by default. */
  readonly form?: "list" | "map";
  /** The form of the value and its description, for help texts. */
  readonly value: string;
  readonly about: string;
  /** What is lost without this setting, if a node or client also runs without it. An empty value is then refused. */
  readonly protects?: string;
}

interface Written {
  readonly path: readonly string[];
  readonly origin: Origin;
}

export class Settings {
  readonly #file: SettingsFile | undefined;
  /** The settings from the environment and flags, in order. */
  readonly #written: Written[] = [];
  #all: SettingMap;

  constructor(file?: SettingsFile) {
    this.#file = file;
    this.#all = file?.settings ?? {};
  }

  get all(): SettingMap {
    return this.#all;
  }

  set({ path, form }: Variable, text: string, where: string): void {
    const setting = form === undefined ? text : form === "list" ? splitList(text) : splitMap(text);
    this.#all = withSetting(this.#all, path, setting);
    this.#written.push({ path, origin: { where, saidNames: path.length, folder: process.cwd() } });
  }

  /** Undefined if it is missing, and also if the file has its name without a value. */
  at(path: Path): Setting {
    return path.reduce<Setting>((outer, name) => Object(outer)[name], this.#all);
  }

  originOf(path: Path): Origin {
    const written = this.#written.findLast((each) => each.path.every((name, index) => name === path[index]));
    return written?.origin ?? this.#file?.originOf(path) ?? { where: "", saidNames: 0, folder: process.cwd() };
  }

  /**
   * The absolute path of a file that a setting names. `~/` is the home folder, as in a shell, unless the path exists
   * with a folder of the name `~`: it may hold the data of a node.
   */
  fileOf(path: Path, file: string): string {
    const literal = resolve(this.originOf(path).folder, file);
    const isInHome = file.startsWith("~/") && statSync(literal, { throwIfNoEntry: false }) === undefined;
    return isInHome ? resolve(homedir(), `.${file.slice(1)}`) : literal;
  }

  /** The same for a section in which each setting names a file. */
  filesOf<Files extends Readonly<Record<string, string | undefined>>>(
    section: string,
    files: Files,
  ): { readonly [Name in keyof Files]: Files[Name] & string } {
    const named = Object.entries(files).map(([name, file]) => [name, file && this.fileOf([section, name], file)]);
    return Object.fromEntries(named.filter(([, file]) => file !== undefined));
  }
}

function withSetting(map: SettingMap, [name, ...inner]: readonly string[], setting: Setting): SettingMap {
  if (name === undefined) return map;
  const there = map[name];
  const outer = typeof there === "object" && !Array.isArray(there) ? (there as SettingMap) : {};
  return { ...map, [name]: inner.length === 0 ? setting : withSetting(outer, inner, setting) };
}

export function splitList(text: string): readonly string[] {
  return text
    .split(",")
    .map((part) => part.trim())
    .filter((part) => part !== "");
}

/**
 * A part without a name is kept as text, and is reported later as an unknown name. A repeated name gets all its values,
 * so that it is refused, too.
 */
function splitMap(text: string): SettingMap {
  const parts = splitList(text).map((part) => /^([^=]*)=(.*)$/.exec(part) ?? [part, part, ""]);
  const named = Map.groupBy(parts, ([, name = ""]) => name.trim());
  return Object.fromEntries(
    Array.from(named, ([name, same]) => [
      name,
      [...new Set(same.map(([, , value = ""]) => value.trim()))].join(" and "),
    ]),
  );
}

export function variableName({ name }: Pick<Variable, "name">): string {
  return `SYNOD_${name.toUpperCase().replaceAll("-", "_")}`;
}

/** A file of settings in YAML or JSON. */
export class SettingsFile {
  readonly settings: SettingMap;
  /** The messages for syntax errors, each with its line. */
  readonly faults: readonly string[];
  readonly #path: string;
  readonly #root: Node | null;
  readonly #lines = new LineCounter();

  /** @throws the errors of `readTextFile` */
  constructor(path: string) {
    this.#path = path;
    const text = readTextFile(path);
    // Values are kept as they were written, so that a name of digits remains text. Each setting checks its own value.
    const document = parseDocument(text, { schema: "failsafe", lineCounter: this.#lines, prettyErrors: false });
    this.#root = document.contents;
    this.faults = this.#faultsOf(document, text);
    this.settings = this.faults.length > 0 || this.#root === null ? {} : valuesOf(document);
  }

  #faultsOf({ contents, errors }: Document, text: string): readonly string[] {
    if (errors.length === 0 && (contents === null || isMap(contents))) return [];
    // Tabs and special spaces are reported first, because the YAML parser would report a fault in another place.
    const strange = [...text.matchAll(/^ *\t|[\u00a0\u2000-\u200b\u202f\u3000]/gm)].map(({ index }) => index);
    const spaces = strange.map(
      (at) => `${this.#lineAt(at)}: contains a tab or a special space where YAML needs plain spaces`,
    );
    if (spaces.length > 0) return [...new Set(spaces)];
    if (errors.length === 0) return [`${this.#lineAt(0)}: expected settings, each as NAME: VALUE on a line of its own`];
    return errors.map(
      ({ code, message, pos: [start] }) =>
        `${this.#lineAt(start)}: ${code === "MULTIPLE_DOCS" ? oneDocument : message}`,
    );
  }

  originOf(path: Path): Origin {
    const start = startOf(this.#root, path);
    const where = start === undefined ? this.#path : this.#lineAt(start);
    return { where, saidNames: 0, folder: dirname(this.#path) };
  }

  #lineAt(offset: number): string {
    return `${this.#path}:${this.#lines.linePos(offset).line}`;
  }
}

function valuesOf(document: Document): SettingMap {
  visit(document, {
    Scalar(position, scalar) {
      const isNothing = scalar.type === "PLAIN" && /^(|~|null)$/i.test(scalar.source ?? "");
      if (isNothing && position !== "key") scalar.value = undefined;
    },
  });
  return document.toJS();
}

/**
 * The offset at which a setting begins: its name in a map, or the item in a list. For a missing setting, the beginning
 * of the map or list in which it is missing.
 */
function startOf(node: Node | null, [name, ...inner]: Path, start?: number): number | undefined {
  if (isMap<Node, Node | null>(node)) {
    const pair = node.items.find(({ key }) => isScalar(key) && key.value === name);
    if (pair !== undefined) return startOf(pair.value, inner, pair.key.range?.[0]);
  }
  if (isSeq<Node>(node) && name !== undefined) {
    const item = node.items[Number(name)];
    if (item !== undefined) return startOf(item, inner, item.range?.[0]);
  }
  return start;
}
