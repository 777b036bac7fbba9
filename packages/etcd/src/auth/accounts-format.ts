/** The accounts are stored as JSON. */
import type { Accounts } from "./accounts.ts";

export function encodeAccounts(accounts: Accounts): Uint8Array {
  return Buffer.from(JSON.stringify(accounts));
}

/** Undefined if the bytes are anything else than complete accounts. */
export function decodeAccounts(bytes: Uint8Array): Accounts | undefined {
  try {
    const value: unknown = JSON.parse(new TextDecoder().decode(bytes));
    return isAccounts(value) ? value : undefined;
  } catch (failure) {
    if (failure instanceof SyntaxError) return undefined;
    throw failure;
  }
}

type Check = (value: unknown) => boolean;

const isObject = (value: unknown): value is Readonly<Record<string, unknown>> =>
  typeof value === "object" && value !== null && !Array.isArray(value);
const text: Check = (value) => typeof value === "string";
const number: Check = Number.isFinite;
const optional = (check: Check) => (value: unknown) => value === undefined || check(value);
const listOf = (check: Check) => (value: unknown) => Array.isArray(value) && value.every(check);
const byName = (check: Check) => (value: unknown) => isObject(value) && Object.values(value).every(check);
const fields = (checks: Readonly<Record<string, Check>>) => (value: unknown) =>
  isObject(value) && Object.entries(checks).every(([name, check]) => check(value[name]));

function isAccounts(value: unknown): value is Accounts {
  return fields({
    isEnabled: (isEnabled) => typeof isEnabled === "boolean",
    revision: number,
    users: byName(fields({ password: optional(text), roles: listOf(text), since: optional(number) })),
    roles: byName(listOf(fields({ type: text, key: text, end: text }))),
    secret: optional(text),
  })(value);
}
