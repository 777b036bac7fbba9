/**
 * Knows what waits for each promise of a workflow's function. Plain promises hide two things that decide a run's result: that a
 * wait has lost a race, and that a helper has failed before anything awaits it. Node would end the process for the second.
 *
 * It watches only during a turn of the function, when no other code runs. V8's hooks then show each new promise, and the
 * combinators of `Promise` are wrapped, because no hook ties their result to their members.
 */
import { promiseHooks } from "node:v8";

interface Vertex {
  readonly graph: PromiseGraph;
  /** The promise whose `then` has made it. For the promise that an `await` makes, that of the async function. */
  readonly parent: Vertex | undefined;
  /** The promises that its outcome goes to. */
  consumers: Vertex[];
  /** A handler of `then` has yet to run for it. Any other microtask of a promise makes it take the outcome of another. */
  hasHandler: boolean;
  isSettled: boolean;
  /** It is the result of a combinator, and so may settle before its members. */
  isJoint: boolean;
  /** The function may leave it alone, even if it is rejected. */
  isExcused: boolean;
}

/** Its constructor returns the given object, so a subclass adds its private fields to that. */
class Given {
  constructor(object: object) {
    return object;
  }
}

/** Keeps a vertex in its promise. A weak map would cost each garbage collection much time. */
class Stamped extends Given {
  readonly #vertex: Vertex;

  constructor(promise: Promise<unknown>, vertex: Vertex) {
    super(promise);
    this.#vertex = vertex;
  }

  static vertexOf(promise: object, graph: PromiseGraph): Vertex | undefined {
    return #vertex in promise && promise.#vertex.graph === graph ? promise.#vertex : undefined;
  }
}

/** `await` and the combinators call `then` only on promises of another class, and only that call shows who waits. */
class Watched<Value> extends Promise<Value> {
  static override readonly [Symbol.species] = Promise;
}

type Combinator = (this: unknown, members: unknown) => Promise<unknown>;

const combinators = ["all", "allSettled", "any", "race"] as const;

export class PromiseGraph {
  static #endTurn: (() => void) | undefined;
  readonly #rejections = new Map<Vertex, unknown>();
  /** The promise that takes the outcome of another in the present microtask. */
  #adopter: Vertex | undefined;
  /** The promises that the present call of a combinator has made. */
  #made: Vertex[] | undefined;
  #isBusy = false;

  /** Watches until the returned function is called. */
  beginTurn(): () => void {
    // A simulated process may have ended in the middle of its turn.
    PromiseGraph.#endTurn?.();
    const stopHooks = promiseHooks.createHook(this.#hooks);
    const originals = combinators.map((name) => [name, Reflect.get(Promise, name) as Combinator] as const);
    for (const [name, original] of originals) Reflect.set(Promise, name, this.#wrapped(original));
    const endTurn = (): void => {
      if (PromiseGraph.#endTurn !== endTurn) return;
      PromiseGraph.#endTurn = undefined;
      stopHooks();
      for (const [name, original] of originals) Reflect.set(Promise, name, original);
    };
    return (PromiseGraph.#endTurn = endTurn);
  }

  isAwaited(promise: Promise<unknown>): boolean {
    return (this.#vertexOf(promise)?.consumers.length ?? 0) > 0;
  }

  /** Whether all that waits for a pending promise leads into races that are over. */
  hasLost(promise: Promise<unknown>): boolean {
    const first = this.#vertexOf(promise);
    if (first === undefined) return false;
    const reached = new Set([first]);
    for (const { consumers } of reached) {
      const waiting = consumers.filter(mayConsume);
      if (waiting.length === 0) return false;
      for (const consumer of waiting) if (!consumer.isSettled) reached.add(consumer);
    }
    return true;
  }

  /** The function may leave this promise alone, even if it is rejected. */
  excuse(promise: Promise<unknown>): void {
    const vertex = this.#vertexOf(promise);
    if (vertex !== undefined) vertex.isExcused = true;
  }

  /** The errors of the promises that nothing has awaited. */
  get unhandled(): unknown[] {
    return [...this.#rejections].filter(([{ consumers }]) => consumers.length === 0).map(([, error]) => error);
  }

  readonly #hooks = {
    init: (promise: Promise<unknown>, parent: Promise<unknown> | undefined): void => {
      if (!this.#isBusy && Object.getPrototypeOf(promise) === Promise.prototype) this.#add(promise, parent);
    },
    before: (promise: Promise<unknown>): void => {
      const vertex = this.#vertexOf(promise);
      if (vertex === undefined) return;
      const isHandler = vertex.hasHandler && vertex.parent?.isSettled !== false;
      vertex.hasHandler = false;
      this.#adopter = isHandler ? undefined : vertex;
    },
    after: (): void => (this.#adopter = undefined),
  };

  #vertexOf(promise: Promise<unknown>): Vertex | undefined {
    return Stamped.vertexOf(promise, this);
  }

  #add(promise: Promise<unknown>, parentPromise: Promise<unknown> | undefined): void {
    const parent = parentPromise && this.#vertexOf(parentPromise);
    const hasHandler = parentPromise !== undefined;
    const vertex: Vertex = {
      graph: this,
      parent,
      consumers: [],
      hasHandler,
      isSettled: false,
      isJoint: false,
      isExcused: false,
    };
    void new Stamped(promise, vertex);
    if (parent !== undefined) {
      parent.consumers.push(vertex);
      this.#made?.push(vertex);
      if (this.#adopter !== undefined) vertex.consumers.push(ownerOf(this.#adopter));
    }
    // With this handler, Node reports no unhandled rejection.
    this.#isBusy = true;
    void promise.then(
      () => void (vertex.isSettled = true),
      (error: unknown) => this.#noteRejection(vertex, error),
    );
    this.#isBusy = false;
    Object.setPrototypeOf(promise, Watched.prototype);
  }

  #noteRejection(vertex: Vertex, error: unknown): void {
    vertex.isSettled = true;
    vertex.consumers = vertex.consumers.filter(mayConsume);
    if (vertex.consumers.length === 0 && !vertex.isExcused) this.#rejections.set(vertex, error);
  }

  #wrapped(original: Combinator): Combinator {
    const combine = (constructor: unknown, members: unknown): Promise<unknown> => {
      const outer = this.#made;
      const made: Vertex[] = (this.#made = []);
      const result = original.call(constructor, members);
      this.#made = outer;
      const joint = this.#vertexOf(result);
      if (joint === undefined) return result;
      joint.isJoint = true;
      for (const vertex of made) vertex.consumers.push(joint);
      return result;
    };
    return function (members) {
      return combine(this, members);
    };
  }
}

/** Another promise that has settled first cannot have waited: it belongs to an `await` of a plain value. */
function mayConsume({ isSettled, isJoint }: Vertex): boolean {
  return isJoint || !isSettled;
}

/** An `await` passes the outcome on to its async function, which V8 names as its parent. */
function ownerOf(adopter: Vertex): Vertex {
  const { parent } = adopter;
  if (parent === undefined || parent.isSettled) return adopter;
  parent.consumers = parent.consumers.filter((each) => each !== adopter);
  return parent;
}
