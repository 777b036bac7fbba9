/**
 * Assertions for the compliance suites. They do not use Node's modules, so that storage adapters can be tested in a
 * browser, too.
 */

/** An adapter breaks a rule of its interface. */
export class ComplianceError extends Error {
  override readonly name = "ComplianceError";
}

export function ok(holds: boolean, what: string): asserts holds {
  if (!holds) throw new ComplianceError(`expected: ${what}`);
}

/** Compares plain data: numbers, strings, and arrays and objects of these. */
export function equal(found: unknown, expected: unknown, what = "it"): void {
  const is = show(found);
  const ought = show(expected);
  if (is !== ought) throw new ComplianceError(`${what}: expected ${ought}, got ${is}`);
}

export function throws(action: () => unknown, kind: new () => Error): void {
  try {
    action();
  } catch (failure) {
    if (failure instanceof kind) return;
    throw failure;
  }
  throw new ComplianceError(`expected a ${kind.name}, and nothing was thrown`);
}

export function sameBytes(one: Uint8Array, other: Uint8Array): boolean {
  if (one.length !== other.length) return false;
  // A plain loop, because a callback for each of millions of bytes would be slow.
  for (let index = 0; index < one.length; index++) if (one[index] !== other[index]) return false;
  return true;
}

function show(value: unknown): string {
  const isObject = typeof value === "object" && value !== null && !Array.isArray(value);
  return String(JSON.stringify(value, isObject ? Object.keys(value).toSorted() : undefined));
}
