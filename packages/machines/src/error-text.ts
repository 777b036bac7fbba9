/**
 * What was thrown, as a text for dead letters, runs and warnings. It has the causes and inner errors, and short fields. Objects in
 * fields are left out, because a request may contain a password.
 */
import { isError } from "./thrown.ts";

/** Causes may form a circle. */
const maxDepth = 4;
const maxInnerErrors = 3;
const maxFieldLength = 1000;
const minPieceLength = 40;
const shownElsewhere: ReadonlySet<string> = new Set(["_tag", "name", "message", "stack", "cause"]);
const secretName =
  /pass(w|phrase|$)|pwd|secret|token|auth(?!or)|authoriz|cookie|credential|session|signature|(api|access|private).?key/i;
const loginInUrl = /(?<=:\/\/).*@/s;

/** Never throws. Beyond `maxLength`, the longest parts are shortened first, so that a long message leaves room for its cause. */
export function textOf(thrown: unknown, maxLength: number = Infinity): string {
  const pieces = piecesOf(thrown, maxDepth);
  let text = pieces.join("");
  for (let length = maxLength; text.length > maxLength && length >= minPieceLength; length -= 10) {
    text = pieces.map((piece) => piece.slice(0, length)).join("");
  }
  return text.slice(0, maxLength);
}

function piecesOf(thrown: unknown, depthLeft: number): readonly string[] {
  try {
    if (typeof thrown !== "object" || thrown === null) return [String(thrown)];
    // Of an object that is only a cause, the message and the code are known to be meant for readers.
    const own = ownPieces(thrown, depthLeft === maxDepth || isError(thrown) ? Object.keys(thrown) : ["code"]);
    if (depthLeft === 0) return own;
    const { cause, errors } = Object(thrown);
    const inner = Array.isArray(errors) ? innerPieces(errors, depthLeft - 1) : [];
    const causes = cause === undefined || cause === null ? [] : piecesOf(cause, depthLeft - 1);
    const pieces = [...own, ...inner, ...(causes.length > 0 ? ["; caused by ", ...causes] : [])];
    return pieces.length === 0 && depthLeft === maxDepth ? ["an object without a message"] : pieces;
  } catch {
    // Even reading it throws.
    return ["an error without a message"];
  }
}

function ownPieces(thrown: object, keys: readonly string[]): readonly string[] {
  const { name, message: given, _tag: tag } = Object(thrown);
  const message = typeof given === "string" ? given : "";
  const fields = keys.flatMap((key) => fieldOf(key, Reflect.get(thrown, key), message)).join(", ");
  const title = isError(thrown) ? name : tag;
  // Effect's tagged errors often have fields in place of a message.
  const head = [title, message || fields].filter((part) => typeof part === "string" && part !== "").join(": ");
  if (message !== "" && fields !== "") return [head, ` (${fields})`];
  return head === "" ? [] : [head];
}

function fieldOf(key: string, value: unknown, message: string): readonly string[] {
  if (shownElsewhere.has(key) || secretName.test(key)) return [];
  if (typeof value === "number" || typeof value === "bigint" || typeof value === "boolean") return [`${key} ${value}`];
  if (typeof value !== "string" || value.length > maxFieldLength || message.includes(value)) return [];
  return [`${key} ${JSON.stringify(value.replace(loginInUrl, ""))}`];
}

function innerPieces(errors: readonly unknown[], depthLeft: number): readonly string[] {
  const shown = errors
    .slice(0, maxInnerErrors)
    .map((error) => piecesOf(error, depthLeft))
    .filter((pieces) => pieces.length > 0);
  if (shown.length === 0) return [];
  const more = errors.length > shown.length ? `; ${errors.length - shown.length} more` : "";
  return [...shown.flatMap((pieces, index) => [index === 0 ? " [" : "; ", ...pieces]), `${more}]`];
}
