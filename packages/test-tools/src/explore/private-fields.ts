/**
 * Reads the private fields of objects, which JavaScript hides but Node's debugger shows. So an exploration can compare
 * the states of production roles, and the roles need no list of their own fields, which could be incomplete.
 *
 * Only code inside a class can access its private fields. So the debugger stops at the beginning of a method of the
 * class, and creates a function there. From then on, this function reads the fields at full speed.
 */
import { Session, type Debugger } from "node:inspector";

type Read = (object: object) => readonly unknown[];

/** A scope around a function, as the debugger shows it. */
interface Scope {
  readonly description: string;
  readonly object: object;
}

/** A global variable through which this module and the debugger's expressions exchange objects. */
const exchange = "synodExchange";

export class PrivateFields {
  readonly #session = new Session();
  /** The functions that read the fields, by prototype, because all objects of a class have the same private fields. */
  readonly #reads = new Map<object, readonly Read[]>();
  readonly #isLeftOut: (className: string, field: string) => boolean;

  /** @param isLeftOut whether a field, such as `#count`, is not to be read */
  constructor(isLeftOut: (className: string, field: string) => boolean) {
    this.#isLeftOut = isLeftOut;
    this.#session.connect();
    this.#session.post("Debugger.enable");
  }

  of(object: object): readonly unknown[] {
    const prototype = Object.getPrototypeOf(object) as object | null;
    if (prototype === null || prototype === Object.prototype) return [];
    let reads = this.#reads.get(prototype);
    if (reads === undefined) this.#reads.set(prototype, (reads = this.#readsOf(object)));
    const [only] = reads;
    if (only === undefined) return [];
    return reads.length === 1 ? only(object) : reads.flatMap((read) => read(object));
  }

  /** The variables that a function can access from the functions around it. Each call of the debugger is slow. */
  variablesOf(kept: Method): readonly object[] {
    this.#session.post(
      "Runtime.getProperties",
      { objectId: this.#idOf(kept), ownProperties: true },
      (_failure, found) => {
        const objectId = found.internalProperties?.find(({ name }) => name === "[[Scopes]]")?.value?.objectId ?? "";
        const functionDeclaration = `function () { ${exchange} = this; }`;
        this.#session.post("Runtime.callFunctionOn", { objectId, functionDeclaration });
      },
    );
    const scopes = Array.from(Reflect.get(globalThis, exchange) as ArrayLike<Scope>);
    return scopes
      .filter(({ description }) => /^(Closure|Block)\b/.test(description))
      .map(({ object }) => ({ ...object }));
  }

  close(): void {
    this.#session.disconnect();
    Reflect.deleteProperty(globalThis, exchange);
  }

  /** One function for each class whose private fields the object has. */
  #readsOf(object: object): readonly Read[] {
    const names = this.#namesIn(object);
    const made = names.length === 0 ? [] : prototypesOf(object).map((prototype) => this.#readOf(prototype, names));
    if (made.reduce((sum, { fields }) => sum + fields, 0) !== names.length) {
      throw new Error(`a ${object.constructor.name} has private fields that cannot be read: ${names.join(", ")}`);
    }
    return made.flatMap(({ read }) => read ?? []);
  }

  #namesIn(object: object): readonly string[] {
    const names: string[] = [];
    this.#session.post(
      "Runtime.getProperties",
      { objectId: this.#idOf(object), ownProperties: true },
      (_failure, found) => {
        // Node's types lack this field.
        const { privateProperties = [] } = found as { readonly privateProperties?: readonly { name: string }[] };
        names.push(...privateProperties.map(({ name }) => name));
      },
    );
    return names;
  }

  /** Creates the function that reads the private fields of one class. */
  #readOf(prototype: object, names: readonly string[]): { readonly fields: number; readonly read?: Read } {
    let own: readonly string[] | undefined;
    const stopped = ({ params }: { readonly params: Debugger.PausedEventDataType }): void => {
      const callFrameId = params.callFrames[0]?.callFrameId ?? "";
      const make = (fields: readonly string[]): boolean => {
        let isMade = false;
        const read = fields.filter((name) => !this.#isLeftOut(prototype.constructor.name, name));
        const expression = `${exchange} = (object) => [${read.map((name) => `object.${name}`).join(", ")}]`;
        this.#session.post("Debugger.evaluateOnCallFrame", { callFrameId, expression }, (failure, result) => {
          isMade = failure === null && result.exceptionDetails === undefined;
        });
        return isMade;
      };
      own = [...new Set(names)];
      if (make(own)) return;
      // Some of the names belong to another class, which this one extends or which extends this one.
      own = own.filter((name) => make([name]));
      make(own);
    };
    this.#session.on("Debugger.paused", stopped);
    for (const method of methodsOf(prototype)) if (own === undefined) this.#stopIn(method);
    this.#session.off("Debugger.paused", stopped);
    if (own === undefined || own.length === 0) return { fields: 0 };
    return { fields: own.length, read: Reflect.get(globalThis, exchange) as Read };
  }

  /**
   * Calls a method without an object, and stops at its beginning. A method that destructures its arguments may fail
   * before that.
   */
  #stopIn(method: Method): void {
    this.#session.post("Debugger.setBreakpointOnFunctionCall", { objectId: this.#idOf(method) }, (_failure, set) => {
      try {
        Reflect.apply(method, {}, [{}, {}, {}]);
      } catch {
        // The error does not matter, because the method was called only to stop in it.
      }
      this.#session.post("Debugger.removeBreakpoint", set);
    });
  }

  /** The debugger's name for an object. */
  #idOf(object: object): string {
    let id = "";
    Reflect.set(globalThis, exchange, object);
    this.#session.post("Runtime.evaluate", { expression: exchange }, (_failure, { result }) => {
      id = result.objectId ?? "";
    });
    return id;
  }
}

export type Method = (...given: readonly unknown[]) => unknown;

/** Getters come first, because they have no arguments. */
function methodsOf(prototype: object): readonly Method[] {
  const own = Object.entries(Object.getOwnPropertyDescriptors(prototype)).filter(([name]) => name !== "constructor");
  const functions = [...own.map(([, { get }]) => get), ...own.map(([, { value }]) => value as unknown)];
  return functions.filter((each): each is Method => typeof each === "function");
}

function prototypesOf(object: object): readonly object[] {
  const prototypes: object[] = [];
  for (let next = Object.getPrototypeOf(object) as object | null; next !== null && next !== Object.prototype;) {
    prototypes.push(next);
    next = Object.getPrototypeOf(next) as object | null;
  }
  return prototypes;
}
