/** The model of one key in a key-value store. */
import { UnknownOperation, type Answered, type Asked, type Effect, type Model } from "./model.ts";
import { TextChains, type TextUse } from "./text-chains.ts";

/**
 * The value of the key as a string; undefined when the key is absent, which is null in a history; or only the length of
 * a string that no operation reads.
 */
export type Stored = string | number | undefined;

/**
 * The operations, with their request and answer in a history:
 * - `get` of null answers the string or null.
 * - `put` of a string answers "ok".
 * - `append` of a string answers the new length, in UTF-16 units as `length` counts them.
 * - `delete` of null answers the number of deleted values, 0 or 1.
 * - `cas` of [expected string or null, new string] answers 1 if it stored the new string, and otherwise 0.
 */
export const keyValueModel: Model<Stored> = {
  initial: undefined,
  apply: (stored, f, asked) => applyTo(stored, f, asked, (text) => text),
  sameAnswer: (expected, given) => expected === given,
  keyOf(stored) {
    if (stored === undefined) return "nothing";
    return typeof stored === "number" ? `a text of ${stored} that nobody reads` : JSON.stringify(stored);
  },
  effectOf: ({ f }, answered) =>
    (answered === undefined ? unsureEffects : doneEffects(answered.answer)).get(f) ?? "depends",
  mayLeadTo(stored, goal, unsure) {
    if (stored === undefined || isOnTheWayTo(stored, goal)) return true;
    if (typeof stored === "number") return false;
    return unsure.some(({ f, asked }) => f === "cas" && swapOf(asked).expected?.startsWith(stored) === true);
  },
  madeFor(operations) {
    if (definition.some((name) => this[name] !== keyValueModel[name])) return withoutInheritedAids(this);
    const texts = new ReadTexts(operations);
    const chains = new TextChains(operations.map(useOf));
    return {
      ...this,
      apply: (stored, f, asked) => applyTo(stored, f, asked, (text) => (texts.beginsOne(text) ? text : text.length)),
      alike: ({ f, asked }) => JSON.stringify([f, texts.simplify(f, asked)]),
      mayFollow: (before, { f, asked }, after) =>
        before === after || chains.allow(textIn(before), writtenBy(f, asked), textIn(after)),
    } satisfies Model<Stored>;
  },
};

const definition = ["initial", "apply", "sameAnswer", "keyOf"] as const;

/** The aids of `keyValueModel` may be wrong for a copy with another definition. */
function withoutInheritedAids({ effectOf, mayLeadTo, ...model }: Model<Stored>): Model<Stored> {
  return {
    ...model,
    ...(effectOf !== undefined && effectOf !== keyValueModel.effectOf && { effectOf }),
    ...(mayLeadTo !== undefined && mayLeadTo !== keyValueModel.mayLeadTo && { mayLeadTo }),
  };
}

function useOf({ f, asked, answered }: Asked & { readonly answered: Answered | undefined }): TextUse {
  const isAppended = f === "append";
  if (f === "get") return { read: textIn(answered?.answer), written: undefined, isAppended };
  if (f !== "cas" || answered === undefined) return { read: undefined, written: writtenBy(f, asked), isAppended };
  const { expected: read, text: written } = swapOf(asked);
  return answered.answer === 1 ? { read, written, isAppended } : { read: undefined, written: undefined, isAppended };
}

/** The text that an operation stores or appends, if it changes anything. */
function writtenBy(f: string, asked: unknown): string | undefined {
  return f === "cas" ? swapOf(asked).text : textIn(asked);
}

function textIn(value: unknown): string | undefined {
  return typeof value === "string" ? value : undefined;
}

/**
 * The strings that an answer may depend on. No operation can distinguish other strings of the same length, or values
 * derived from them.
 */
class ReadTexts {
  readonly #sorted: readonly string[];

  constructor(operations: readonly (Asked & { readonly answered: Answered | undefined })[]) {
    const texts = operations.map(({ f, asked, answered }) =>
      f === "get" ? answered?.answer : f === "cas" ? swapOf(asked).expected : undefined,
    );
    this.#sorted = [...new Set(texts.filter((text) => typeof text === "string"))].sort();
  }

  /** Whether one of these strings begins with `text`. */
  beginsOne(text: string): boolean {
    let least = 0;
    let most = this.#sorted.length;
    while (least < most) {
      const middle = (least + most) >> 1;
      if ((this.#sorted[middle] ?? "") < text) least = middle + 1;
      else most = middle;
    }
    return this.#sorted[least]?.startsWith(text) === true;
  }

  /** The request. A string that no operation reads is replaced by its length. */
  simplify(f: string, asked: unknown): unknown {
    if (f === "append") return this.#sorted.some((text) => text.includes(textOf(asked))) ? asked : textOf(asked).length;
    if (f === "put") return this.beginsOne(textOf(asked)) ? asked : textOf(asked).length;
    if (f !== "cas") return asked;
    const { expected, text } = swapOf(asked);
    return [expected ?? null, this.beginsOne(text) ? text : text.length];
  }
}

/** @param store decides whether a string or only its length is stored */
function applyTo(
  stored: Stored,
  f: string,
  asked: unknown,
  store: (text: string) => Stored,
): { readonly state: Stored; readonly answer: unknown } {
  switch (f) {
    case "get":
      return { state: stored, answer: typeof stored === "number" ? unread : (stored ?? null) };
    case "put":
      return { state: store(textOf(asked)), answer: "ok" };
    case "append": {
      const text = textOf(asked);
      const length = lengthOf(stored) + text.length;
      return { state: typeof stored === "number" ? length : store(`${stored ?? ""}${text}`), answer: length };
    }
    case "delete":
      return { state: undefined, answer: stored === undefined ? 0 : 1 };
    case "cas": {
      const { expected, text } = swapOf(asked);
      return stored === expected ? { state: store(text), answer: 1 } : { state: stored, answer: 0 };
    }
    default:
      throw new UnknownOperation("f", "get, put, append, delete or cas");
  }
}

/** The answer for a string that no operation reads. No client can have received it. */
const unread = Symbol("unread");

const unsureEffects: ReadonlyMap<string, Effect> = new Map([
  ["get", "none"],
  ["put", "overwrites"],
  ["delete", "overwrites"],
]);

function doneEffects(answer: unknown): ReadonlyMap<string, Effect> {
  const ifItFound: Effect = answer === 0 ? "none" : answer === 1 ? "overwrites" : "depends";
  return new Map([
    ["get", "none"],
    ["put", "overwrites"],
    ["delete", ifItFound],
    ["cas", ifItFound],
  ]);
}

/** Whether appending can turn the stored value into the one that the answer requires. */
function isOnTheWayTo(stored: string | number, { f, asked, answer }: Asked & Answered): boolean {
  switch (f) {
    case "get":
      return typeof answer === "string" && typeof stored === "string" && answer.startsWith(stored);
    case "append":
      return typeof answer === "number" && lengthOf(stored) + textOf(asked).length <= answer;
    case "cas":
      return answer !== 1 || (typeof stored === "string" && swapOf(asked).expected?.startsWith(stored) === true);
    case "delete":
      return answer !== 0;
    default:
      return true;
  }
}

function lengthOf(stored: Stored): number {
  return typeof stored === "string" ? stored.length : (stored ?? 0);
}

function textOf(asked: unknown): string {
  if (typeof asked !== "string") throw new UnknownOperation("value", "a text");
  return asked;
}

function swapOf(asked: unknown): { readonly expected: string | undefined; readonly text: string } {
  const [expected, text, more]: readonly unknown[] = Array.isArray(asked) ? asked : [];
  const isExpected = expected === null || typeof expected === "string";
  if (!isExpected || typeof text !== "string" || more !== undefined) {
    throw new UnknownOperation("value", "[expected text or null, text]");
  }
  return { expected: expected ?? undefined, text };
}
