/**
 * Commands, queries and their answers as JSON. Values that JSON cannot represent are refused, with their place, instead
 * of being left out. Received text may contain anything.
 */
import { DecodeError, type ByteReader, type ByteWriter } from "@synod/wire";
import { RefusalError, textOf, writeText } from "@synod/replica/internal";

/** Values with at most this many levels can be walked through without running out of stack. */
const mostLevels = 500;

/**
 * Writes a command or query for a `jsonMachine`. @throws TypeError for a value that JSON cannot represent; the message
 * calls the value `name`
 */
export function encodeJson(writer: ByteWriter, value: unknown, name = "command"): void {
  writeText(writer, JSON.stringify(new Plain(name, false).of(value ?? null)));
}

/** Writes an answer. Equal values give equal bytes, even if their properties were added in different orders. */
export function encodeAnswer(writer: ByteWriter, value: unknown): void {
  writeText(writer, JSON.stringify(new Plain("reply", true).of(value ?? null)));
}

/** Reads the rest of the bytes as the JSON of a reply. @throws DecodeError */
export function readJson(reader: ByteReader): unknown {
  const at = reader.offset;
  try {
    return parseJson(textOf(reader.raw(reader.remaining, "JSON")));
  } catch (failure) {
    throw failure instanceof RefusalError ? new DecodeError("reply", at, `JSON (${failure.message})`) : failure;
  }
}

/**
 * Reads text sent by a client, which may contain anything. It is refused if it has so many levels that one replica
 * might have enough stack and another might not, or if it uses a name such as `__proto__`, which is not an ordinary
 * key.
 *
 * @throws RefusalError
 */
export function readSent(bytes: Uint8Array): unknown {
  const text = textOf(bytes);
  if (text.length > mostLevels && levelsOf(text) > mostLevels) throw new RefusalError(tooDeep);
  if (!text.includes(prototypeKey) && !text.includes(escapedAscii)) return parseJson(text);
  return parseJson(text, (key, value) => {
    if (key === prototypeKey || value === prototypeKey)
      throw new RefusalError(`it contains the key ${prototypeKey}, which is not allowed`);
    return value;
  });
}

const tooDeep = `it has more than ${mostLevels} levels, or contains itself`;
const prototypeKey = "__proto__";
const escapedAscii = "\\u00";

/** @throws RefusalError */
function parseJson(text: string, revive?: (key: string, value: unknown) => unknown): unknown {
  try {
    return JSON.parse(text, revive);
  } catch (failure) {
    throw failure instanceof SyntaxError ? new RefusalError(`it is not valid JSON: ${failure.message}`) : failure;
  }
}

/** The largest number of brackets that are open at the same time, without those in strings. */
function levelsOf(json: string): number {
  let open = 0;
  let most = 0;
  let inText = false;
  for (let at = 0; at < json.length; at++) {
    const char = json[at];
    if (char === '"') inText = !inText;
    else if (inText) at += char === "\\" ? 1 : 0;
    else if (char === "[" || char === "{") most = Math.max(most, ++open);
    else if (char === "]" || char === "}") open -= 1;
  }
  return most;
}

/** Copies a value with only the types of JSON. */
class Plain {
  readonly #path: string[];
  readonly #isAnswer: boolean;

  constructor(name: string, isAnswer: boolean) {
    this.#path = [name];
    this.#isAnswer = isAnswer;
  }

  /** @throws TypeError with the place of a value that JSON cannot represent */
  of(given: unknown): unknown {
    // In an answer it becomes null, because replicas of all releases must remember equal answers.
    if (!this.#isAnswer && given instanceof Date && Number.isNaN(given.getTime()))
      throw this.#stranger("an invalid Date");
    const value = saysItself(given) ? given.toJSON(this.#path.at(-1)) : given;
    switch (typeof value) {
      case "string":
      case "boolean":
        return value;
      case "number":
        if (Number.isFinite(value)) return value;
        throw this.#stranger(String(value));
      case "object":
        return value === null ? null : this.#ofObject(value);
      default:
        throw this.#stranger(value === undefined ? "undefined" : `a ${typeof value}`);
    }
  }

  #ofObject(value: object): unknown {
    if (this.#path.length > mostLevels) throw new TypeError(tooDeep);
    const kind = Object.prototype.toString.call(value).slice("[object ".length, -1);
    if (Array.isArray(value)) return Array.from(value, (held, index) => this.#within(String(index), held));
    if (["Number", "String", "Boolean"].includes(kind)) return value;
    // Other objects store data outside their properties.
    if (kind !== "Object") throw this.#stranger(`${/^[AEIO]/.test(kind) ? "an" : "a"} ${kind}`);
    const entries = Object.entries(value).filter(([, held]) => held !== undefined);
    if (this.#isAnswer) entries.sort(([one], [other]) => (one < other ? -1 : 1));
    return Object.fromEntries(entries.map(([name, held]) => [name, this.#within(name, held)]));
  }

  #within(name: string, held: unknown): unknown {
    this.#path.push(name);
    const plain = this.of(held);
    this.#path.pop();
    return plain;
  }

  #stranger(what: string): TypeError {
    const where = this.#path.join(".");
    return new TypeError(
      `${where} is ${what}, which JSON cannot represent: use a string, a number, an array or a plain object`,
    );
  }
}

function saysItself(value: unknown): value is { toJSON(key: unknown): unknown } {
  return typeof value === "object" && value !== null && "toJSON" in value && typeof value.toJSON === "function";
}
