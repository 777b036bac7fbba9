/** Shows plain data in messages, much as it is written in code. */

const maxLength = 300;
const maxDepth = 6;

export function showCall(name: string, input: unknown): string {
  return `${name}(${input === undefined ? "" : showData(input)})`;
}

export function showData(value: unknown): string {
  const text = show(value, 0);
  return text.length > maxLength ? `${text.slice(0, maxLength)}…` : text;
}

/**
 * Describes the first place at which two values differ, such as `state.count is 1, and 2 in the model`. Undefined
 * if it finds none.
 */
export function showDifference(path: string, one: unknown, other: unknown, depth = 0): string | undefined {
  const ours = partsOf(one);
  const theirs = partsOf(other);
  if (ours !== undefined && theirs !== undefined && depth < maxDepth) {
    for (const step of new Set([...ours.keys(), ...theirs.keys()])) {
      const found = showDifference(`${path}${step}`, ours.get(step), theirs.get(step), depth + 1);
      if (found !== undefined) return found;
    }
  }
  const first = showData(one);
  const second = showData(other);
  return first === second ? undefined : `${path} is ${first}, and ${second} in the model`;
}

/** The parts of a value, by the code that reaches them; undefined for a value that is shown as a whole. */
function partsOf(value: unknown): ReadonlyMap<string, unknown> | undefined {
  if (value instanceof Map) return new Map(Array.from(value, ([key, part]) => [`.get(${showData(key)})`, part]));
  if (Array.isArray(value)) return new Map(value.map((part, index) => [`[${index}]`, part]));
  const isWhole = [Set, Date, Uint8Array].some((kind) => value instanceof kind);
  if (typeof value !== "object" || value === null || isWhole) return undefined;
  return new Map(Object.entries(value).map(([key, part]) => [`.${key}`, part]));
}

function show(value: unknown, depth: number): string {
  if (typeof value === "string") return JSON.stringify(value);
  if (typeof value === "bigint") return `${value}n`;
  if (typeof value !== "object" || value === null) return String(value);
  if (value instanceof Date) return `Date(${value.toJSON()})`;
  if (depth === maxDepth) return "…";
  const inner = (part: unknown): string => show(part, depth + 1);
  if (Array.isArray(value)) return `[${value.slice(0, maxLength).map(inner).join(", ")}]`;
  if (value instanceof Map || value instanceof Set || value instanceof Uint8Array) {
    return `${value.constructor.name}(${show([...value], depth)})`;
  }
  const fields = Object.entries(value).map(([key, part]) => `${key}: ${inner(part)}`);
  return fields.length === 0 ? "{}" : `{ ${fields.join(", ")} }`;
}
