/**
 * Converts all fields of an object to text. Two roles with the same text behave the same from then on.
 *
 * Roles use maps and sets only if the order does not matter, so the text does not depend on the order in which they
 * were filled.
 */
import { PatchedRole } from "@synod/stage";
import { PrivateFields, type Method } from "./private-fields.ts";

/** Stands for all fields of a class. */
const wholeClass = "*";

export class StateReader {
  readonly #fields: PrivateFields;
  /** The fields that make no difference, by the name of their class. */
  readonly #leftOut = new Map<string, Set<string>>();
  /** The objects that contain the one whose text is being written. */
  readonly #outer: object[] = [];
  /**
   * Objects that exist longer than a role, such as its configuration. They never change, so a number is enough for
   * each.
   */
  readonly #lasting = new WeakMap<object, number>();
  #count = 0;
  /** Whether a known bug remembers anything, by its source text. To read its variables takes most of the time. */
  readonly #remembers = new Map<string, boolean>();

  /** @param leftOut classes, and fields as `Class.field`, that make no difference: see `SmallCluster` */
  constructor(leftOut: readonly string[]) {
    for (const [className = "", field = wholeClass] of leftOut.map((name) => name.split("."))) {
      this.#leftOut.set(className, (this.#leftOut.get(className) ?? new Set<string>()).add(field));
    }
    this.#fields = new PrivateFields((className, field) => this.#leftOut.get(className)?.has(field) === true);
  }

  /** Finds the objects that two new roles share. */
  compare(one: object, other: object): void {
    const ofOne = new Set([...this.#objectsIn(one), ...this.#objectsAround(one)]);
    for (const object of [...this.#objectsIn(other), ...this.#objectsAround(other)]) {
      if (ofOne.has(object) && !this.#lasting.has(object)) this.#lasting.set(object, (this.#count += 1));
    }
  }

  textOf(object: object): string {
    return this.#text(object);
  }

  close(): void {
    this.#fields.close();
  }

  /** The objects in variables around the functions of a known bug: they last if two roles share them. */
  #objectsAround(role: object): readonly object[] {
    if (!(role instanceof PatchedRole)) return [];
    const [first] = this.#functionsOf(role);
    const values = first === undefined ? [] : this.#fields.variablesOf(first).flatMap((each) => Object.values(each));
    return values.filter((value): value is object => typeof value === "object" && value !== null);
  }

  /** The functions of a known bug. */
  #functionsOf(role: object): readonly Method[] {
    return this.#fields
      .of(role)
      .flatMap((field) => (typeof field === "object" && field !== null ? Object.values(field) : []))
      .filter((each): each is Method => typeof each === "function");
  }

  #objectsIn(object: object): ReadonlySet<object> {
    const found = new Set<object>();
    const visit = (value: unknown): void => {
      if (typeof value !== "object" || value === null || value instanceof Uint8Array || found.has(value)) return;
      found.add(value);
      for (const part of partsOf(value)) visit(part);
      for (const part of this.#fields.of(value)) visit(part);
    };
    visit(object);
    return found;
  }

  /** The parts of a role with a known bug. The state of the bug is in variables around its functions. */
  #partsOfPatched(role: object): readonly unknown[] {
    const fields = this.#fields.of(role);
    const functions = this.#functionsOf(role);
    const [first] = functions;
    const source = functions.map(String).join("\n");
    if (first === undefined || this.#remembers.get(source) === false) return fields;
    const variables = this.#fields.variablesOf(first);
    if (!this.#remembers.has(source)) this.#remembers.set(source, this.#mayRemember(source, variables));
    return this.#remembers.get(source) === true ? [...fields, ...variables] : fields;
  }

  /** Whether the variables around the functions of a known bug can change. */
  #mayRemember(source: string, variables: readonly object[]): boolean {
    const all = variables.flatMap((each) => Object.entries(each));
    // A variable can also be assigned by another function that these functions call.
    const code = [source, ...all.map(([, value]) => (typeof value === "function" ? String(value) : ""))].join("\n");
    return !all.every(([name, value]) => this.#isLasting(value) || (!isObject(value) && !mayAssign(code, name)));
  }

  #isLasting(value: unknown): boolean {
    return typeof value === "function" || (isObject(value) && this.#lasting.has(value));
  }

  readonly #text = (value: unknown): string => {
    if (typeof value === "string") return JSON.stringify(value);
    if (typeof value === "function") return "f";
    if (typeof value !== "object" || value === null) return String(value);
    if (value instanceof Uint8Array) return `<${value.join()}>`;
    const lasting = this.#lasting.get(value);
    if (lasting !== undefined) return `#${lasting}`;
    // A module that the code of a bug imports: it has no prototype, and no state of the role.
    if (Object.getPrototypeOf(value) === null) return "module";
    const leftOut = this.#leftOut.get(value.constructor.name);
    if (leftOut?.has(wholeClass) === true) return "-";
    const depth = this.#outer.indexOf(value);
    if (depth >= 0) return `^${depth}`;
    this.#outer.push(value);
    const text = this.#contentOf(value, leftOut);
    this.#outer.pop();
    return text;
  };

  #contentOf(value: object, leftOut: ReadonlySet<string> | undefined): string {
    const text = this.#text;
    if (Array.isArray(value)) return `[${value.map(text).join()}]`;
    if (value instanceof Set) return `{${Array.from(value, text).sort().join()}}`;
    if (value instanceof Map)
      return `{${Array.from(value, ([key, part]) => `${text(key)}:${text(part)}`)
        .sort()
        .join()}}`;
    if (value instanceof PatchedRole) return `(${this.#partsOfPatched(value).map(text).join()})`;
    let content = "";
    for (const name of Object.keys(value)) {
      if (leftOut?.has(name) !== true) content += `${name}:${text(Reflect.get(value, name))},`;
    }
    for (const field of this.#fields.of(value)) content += `${text(field)},`;
    return `(${content})`;
  }
}

function isObject(value: unknown): value is object {
  return typeof value === "object" && value !== null;
}

/** Whether an assignment follows the name in the same statement. This is also true for some variables that never change. */
function mayAssign(code: string, name: string): boolean {
  // In compressed code, names can contain characters with a meaning in regular expressions.
  if (/\W/.test(name)) return true;
  const change = String.raw`(?<![=!<>])=(?![=>])|<<=|>>=|\+\+|--`;
  return new RegExp(String.raw`(\+\+|--)${name}\b|\b${name}\b[^;{}]*?(${change})`).test(code);
}

function partsOf(value: object): readonly unknown[] {
  if (value instanceof Map) return [...value].flat();
  return value instanceof Set ? [...value] : Object.values(value);
}
