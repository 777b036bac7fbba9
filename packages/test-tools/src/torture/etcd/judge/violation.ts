import { isDeepStrictEqual } from "node:util";
import { show } from "../history.ts";

/** The history breaks a rule. The message ends with the entries that show it, one in each line. */
export class Violation extends Error {
  override readonly name = "Violation";

  constructor(rule: string, evidence: Readonly<Record<string, unknown>> = {}) {
    super([rule, ...Object.entries(evidence).map(([name, value]) => `  ${name}: ${show(value)}`)].join("\n"));
  }
}

/** @throws Violation */
export function requireEqual(found: unknown, expected: unknown, rule: string, entry: unknown): void {
  if (!isDeepStrictEqual(found, expected)) throw new Violation(rule, { entry, expected });
}
