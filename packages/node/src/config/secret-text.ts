/**
 * Finds the secrets in the text of a secret file, for peers and for backups. Each secret alone opens everything, so a line that
 * others could guess must not become one by mistake.
 */
import { decodeText } from "./text-file.ts";

export interface Secret {
  /** What keys are derived from. Of a wrapped secret it is the first line, which has more random bits than any key. */
  readonly text: string;
  /** Those other lines of a wrapped secret that look like secrets. They could be earlier ones, so they still decrypt. */
  readonly rest: readonly string[];
}

/** Anybody who reaches a port can test guesses against its certificate, without asking the node again. */
const minLength = 16;
/** Makes the rest of a line a secret, whatever it looks like. */
const literal = "literal:";
const advice = "make one with: openssl rand -base64 32";

const mistakes: readonly (readonly [RegExp, string])[] = [
  [/---- ?BEGIN /, "begins a PEM file"],
  [/^(\/\*|<!--)|\s(#|;|\/\/)/, "has a comment that is not a line of its own after #"],
  [/^(export )?([A-Z_]{3,}|[a-z_]{3,}) ?=/, "has the form NAME=value"],
  [/^["']?(\$\{.*\}|\$\(.*\)|\$[A-Z_]+|\{\{.*\}\})["']?$/, "is a variable that was not replaced"],
  [/^<.*>$|^openssl\s|^[.~]?\/[\w./-]*\.[a-z]+$/, "is a placeholder, a command or the name of a file"],
  [/^[A-Z][a-z]+ [a-z]+ |: |\s.*[.!]$/, "is a sentence"],
];

/**
 * The secrets in the order of their lines. Errors never quote a line.
 *
 * @param content a text, or the bytes of a file in UTF-8 or UTF-16
 * @throws RangeError
 */
export function readSecrets(content: string | Uint8Array): readonly [Secret, ...Secret[]] {
  const lines = linesOf(content);
  const isOneLine = lines.filter((line) => line !== "").length === 1;
  const secrets: Secret[] = [];
  for (let index = 0; index < lines.length; index += 1) {
    const line = lines[index] ?? "";
    if (line === "" || isComment(line)) continue;
    const rest = wrappedRest(line, lines.slice(index + 1));
    const text = rest.length > 0 ? line : secretIn(line, index + 1, isOneLine);
    secrets.push({ text, rest: rest.filter(isRandom) });
    index += rest.length;
  }
  const [first, ...others] = secrets;
  if (first !== undefined) return [first, ...others];
  const comment = lines.findIndex(isComment);
  throw comment < 0
    ? new RangeError(`expected a secret of at least ${minLength} characters; ${advice}`)
    : refusal(comment + 1, "is a comment, and no secret follows");
}

function linesOf(content: string | Uint8Array): readonly string[] {
  const text = typeof content === "string" ? content : decodeText(content);
  // Such a text would give other keys than the file gives to the peers.
  if (text.includes("\0"))
    throw new RangeError(
      "the secret has zero bytes, as UTF-16 has when it is read as UTF-8; pass the bytes of the file",
    );
  return text.split(/\r\n?|\n/).map((line) => line.trim());
}

/** A passphrase cannot be told from a remark, so it must be the only line. */
function secretIn(line: string, number: number, isOneLine: boolean): string {
  const isLiteral = line.startsWith(literal);
  const text = isLiteral ? line.slice(literal.length).trim() : line;
  const mistake = isLiteral ? undefined : mistakes.find(([pattern]) => pattern.test(line));
  if (mistake !== undefined) throw refusal(number, mistake[1]);
  if (text.length < minLength)
    throw new RangeError(`line ${number}: expected a secret of at least ${minLength} characters; ${advice}`);
  if (isLiteral || isOneLine || isRandom(text)) return text;
  throw refusal(number, "is neither random text nor a comment after #");
}

function refusal(number: number, fault: string): RangeError {
  const inUse = `If a cluster or a backup already uses this line as its secret, write ${literal} before it`;
  return new RangeError(`line ${number} ${fault}; expected a secret; ${advice}. ${inUse}`);
}

/** One secret in 4,096 begins with two slashes. */
function isComment(line: string): boolean {
  return /^(#|;|\/\/|--\s|---(?!-* ?BEGIN ))/.test(line) && !(isBase64(line) && isRandom(line));
}

/**
 * The lines that continue `first`: further ones of its width, and a shorter one. Some lists of secrets look just like a wrapped one,
 * and are read as lists, so that a change of the secret shuts nobody out. All their lines are long enough for that.
 */
function wrappedRest(first: string, following: readonly string[]): readonly string[] {
  const isFull = (line: string): boolean => line.length === first.length && /^[a-z\d+/]+$/i.test(line);
  // The widths of xxd, openssl, base64 and fold.
  if (![60, 64, 76, 80].includes(first.length) || !isFull(first) || !isRandom(first)) return [];
  const end = following.findIndex((line) => !isFull(line));
  const last = following[end] ?? "";
  const isShort = last.length < minLength;
  // 44 characters are what `openssl rand -base64 32` prints, and openssl never wraps hexadecimal digits.
  const continues = isHex(first)
    ? isHex(last) && isShort
    : isBase64(last) && last.length < first.length && last.length !== 44 && (isShort || !isHex(last));
  return continues ? following.slice(0, end + 1) : [];
}

/** Whether the line is what a generator of secrets prints, and not words such as Managed-by-Ansible or DO_NOT_EDIT. */
function isRandom(line: string): boolean {
  if (line.length < minLength || new Set(line).size < 6) return false;
  const parts = line.split(/[-_+/]/);
  const isName = parts.length > 2 && [line.toLowerCase(), line.toUpperCase()].includes(line);
  const isWords = isName || parts.every((part) => /^([a-z]*([A-Z][a-z]+)*|[A-Z]+)\d*$/.test(part));
  return isHex(line) || (/^[\w+/-]+={0,2}$/.test(line) && !isWords);
}

/** Also a UUID. */
function isHex(line: string): boolean {
  return /^([\da-f]+|[\da-f]{8}(-[\da-f]{4}){3}-[\da-f]{12})$/i.test(line);
}

function isBase64(line: string): boolean {
  return /^[a-z\d+/]+={0,2}$/i.test(line) && line.length % 4 === 0;
}
