/** The form of answers in JSON, which has neither bytes nor bigints. */
import { isBytes } from "@synod/store/internal";
import { byteString } from "@synod/wire/internal";
import { exactText } from "./texts.ts";

const method = { value: toJSON, writable: true, configurable: true };

/**
 * Lets `JSON.stringify` write the bytes and bigints of an answer as strings. The method is not enumerable, so the answer
 * still equals a plain object with the same fields.
 */
export function withJson<Answer extends object>(answer: Answer): Answer {
  return Object.defineProperty(answer, "toJSON", method);
}

/** Bytes that are not text become base64. */
export function textOrBase64(bytes: Uint8Array): string | { readonly base64: string } {
  return exactText(bytes) ?? { base64: btoa(byteString(bytes)) };
}

function jsonOf(value: unknown): unknown {
  if (typeof value === "bigint") return String(value);
  if (typeof value !== "object" || value === null) return value;
  if (isBytes(value)) return textOrBase64(value);
  if (Array.isArray(value)) return value.map(jsonOf);
  return Object.fromEntries(Object.entries(value).map(([name, each]) => [name, jsonOf(each)]));
}

function toJSON(this: object): unknown {
  return jsonOf(this);
}
