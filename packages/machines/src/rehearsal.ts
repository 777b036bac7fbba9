/**
 * Finds out what a command does before its first change. The command gets a read-only view of the state, and is ended
 * at its first change. So a command that only reads and then throws is known to have changed nothing.
 */
import { messageOf } from "@synod/replica/internal";

const host: { structuredClone: (...given: unknown[]) => unknown } = Object(globalThis);

/** The message of an error thrown before the first change; undefined when the command changes something or succeeds. */
export function thrownUnchanged<State>(state: State, act: (state: State) => unknown): string | undefined {
  const view = new View();
  const { structuredClone: clone } = host;
  host.structuredClone = (...given) => {
    try {
      return clone(...given);
    } catch {
      // It fails on any view. If the command caught this error, it would take another path than it does with the state.
      return view.change();
    }
  };
  try {
    act(view.of(state));
    return undefined;
  } catch (failure) {
    return view.wouldChange ? undefined : messageOf(failure);
  } finally {
    host.structuredClone = clone;
  }
}

/**
 * Ends a command at its first change. It is created once, because creating an error costs more than everything before.
 */
const atChange = new TypeError("a command is rehearsed");

type Collection = Map<unknown, unknown> | Set<unknown>;

class View {
  readonly #views = new WeakMap<object, object>();
  readonly #originals = new WeakMap<object, object>();
  wouldChange = false;

  /** A read-only view of a value and everything in it. */
  of<Value>(value: Value): Value {
    if (typeof value !== "object" || value === null || this.#originals.has(value)) return value;
    const view: object = this.#views.get(value) ?? new Proxy<object>(value, this.#handler);
    this.#views.set(value, view);
    this.#originals.set(view, value);
    // A proxy has the type of its target.
    return view as Value;
  }

  readonly change = (): never => {
    this.wouldChange = true;
    throw atChange;
  };

  readonly #handler: ProxyHandler<object> = {
    get: (target, key, view) => {
      const isCollection = target instanceof Map || target instanceof Set;
      if (!isCollection && !(target instanceof Date)) return this.#heldBy(target, Reflect.get(target, key, view));
      // Their methods take nothing but the object itself.
      const found: unknown = Reflect.get(target, key, target);
      if (typeof found !== "function" || key === "constructor") return found;
      if (isCollection) return this.#methodOf(target, key);
      return String(key).startsWith("set") ? this.change : found.bind(target);
    },
    getOwnPropertyDescriptor: (target, key) => {
      const descriptor = Reflect.getOwnPropertyDescriptor(target, key);
      return descriptor && "value" in descriptor
        ? { ...descriptor, value: this.#heldBy(target, descriptor.value) }
        : descriptor;
    },
    set: this.change,
    defineProperty: this.change,
    deleteProperty: this.change,
    setPrototypeOf: this.change,
    preventExtensions: this.change,
  };

  /** A proxy must give the very objects that a frozen one holds, so the rehearsal cannot go on there. */
  #heldBy(target: object, value: unknown): unknown {
    const view = this.of(value);
    return view !== value && Object.isFrozen(target) ? this.change() : view;
  }

  /** Returns methods that only read a collection. Every other use counts as a change. */
  #methodOf(target: Collection, key: PropertyKey): unknown {
    const keyOf = (name: unknown): unknown => (name instanceof Object ? (this.#originals.get(name) ?? name) : name);
    const entries = (): Iterable<[unknown, unknown]> => this.#entriesOf(target);
    switch (key) {
      case "get":
        return (name: unknown) => (target instanceof Map ? this.of(target.get(keyOf(name))) : undefined);
      case "has":
        return (name: unknown) => target.has(keyOf(name));
      case "forEach":
        return (visit: (held: unknown, name: unknown, all: unknown) => void, self: unknown) => {
          for (const [name, held] of entries()) visit.call(self, held, name, this.of(target));
        };
      case "entries":
        return entries;
      case "keys":
        return () => this.#partsOf(target, 0);
      case "values":
        return () => this.#partsOf(target, 1);
      case Symbol.iterator:
        return target instanceof Map ? entries : () => this.#partsOf(target, 1);
      default:
        return this.change;
    }
  }

  *#entriesOf(target: Collection): Generator<[unknown, unknown], undefined> {
    for (const [name, held] of target.entries()) yield [this.of(name), this.of(held)];
    return undefined;
  }

  *#partsOf(target: Collection, part: 0 | 1): Generator<unknown, undefined> {
    for (const entry of this.#entriesOf(target)) yield entry[part];
    return undefined;
  }
}
