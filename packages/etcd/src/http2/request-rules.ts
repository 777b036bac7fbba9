/** The rules for the headers of a request (RFC 9113, sections 8.1 to 8.3). */
import type { Header } from "./headers.ts";

// A bit for each pseudo-header of a request.
const method = 1;
const scheme = 2;
const path = 4;
const authority = 8;
const required = method | scheme | path;

/** Returns the length that a request declares for its body, or undefined if it declares none. */
export function checkRequest(headers: readonly Header[]): number | undefined | "malformed" {
  let seen = 0;
  let hasOrdinary = false;
  let length: number | undefined;
  for (const { name, value, isMalformed } of headers) {
    if (isMalformed === true) return "malformed";
    if (name.startsWith(":")) {
      const bit = bitOf(name);
      if (bit === 0 || hasOrdinary || (seen & bit) !== 0 || (value === "" && bit !== authority)) return "malformed";
      seen |= bit;
      continue;
    }
    hasOrdinary = true;
    if (isForConnection(name) || (name === "te" && value !== "trailers")) return "malformed";
    if (name !== "content-length") continue;
    if (!/^\d{1,15}$/.test(value) || (length !== undefined && length !== Number(value))) return "malformed";
    length = Number(value);
  }
  return (seen & required) === required ? length : "malformed";
}

export function areValidTrailers(headers: readonly Header[]): boolean {
  return headers.every(({ name, isMalformed }) => isMalformed !== true && !name.startsWith(":"));
}

function bitOf(name: string): number {
  if (name === ":method") return method;
  if (name === ":scheme") return scheme;
  if (name === ":path") return path;
  return name === ":authority" ? authority : 0;
}

/** Such headers belong to HTTP/1.1. */
function isForConnection(name: string): boolean {
  return (
    name === "connection" ||
    name === "keep-alive" ||
    name === "proxy-connection" ||
    name === "transfer-encoding" ||
    name === "upgrade"
  );
}
