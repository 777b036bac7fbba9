/**
 * The result of a command, and its form for people and for programs.
 */
import { textOrBase64 } from "../base/json.ts";
import { showError } from "./visible.ts";

/** `undefined` when the command has succeeded without a result, `null` when the requested object does not exist. */
export type Answer = undefined | null | boolean | number | string | Uint8Array | Report;

/** A result with different forms for people and programs. */
export interface Report {
  readonly text: string;
  readonly data: object;
}

export type Reply = { readonly answer: Answer } | { readonly refusal: string };

/** The same form as in redis-cli. Values are printed exactly as stored. */
export function showText(reply: Reply): string | Uint8Array {
  if ("refusal" in reply) return showError(reply.refusal);
  const { answer } = reply;
  if (answer === undefined) return "OK";
  if (answer === null) return "(nil)";
  if (typeof answer === "number" || typeof answer === "boolean") return `(integer) ${Number(answer)}`;
  return typeof answer === "object" && "text" in answer ? answer.text : answer;
}

/** One object in a line: `ok`, and the `value` or the `error`. */
export function showJson(reply: Reply): string {
  if ("refusal" in reply) return JSON.stringify({ ok: false, error: reply.refusal });
  return JSON.stringify({ ok: true, value: valueOf(reply.answer) });
}

function valueOf(answer: Answer): unknown {
  if (answer instanceof Uint8Array) return textOrBase64(answer);
  return typeof answer === "object" && answer !== null ? answer.data : answer;
}
