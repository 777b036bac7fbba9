/**
 * The tokens of accounts under a key. Each login is written into the accounts, because every client of the store could read a
 * secret for signatures.
 */
import { createHash, randomBytes } from "node:crypto";
import type { Accounts, StoredLogin } from "./accounts.ts";

/** The oldest logins are forgotten first. */
const maxLogins = 1000;

export function newStoredToken(): string {
  return randomBytes(18).toString("base64url");
}

export function withLogin(accounts: Accounts, token: string, user: string, until: number): Accounts {
  const now = Date.now();
  const others = accounts.logins.filter((login) => login.until > now).slice(1 - maxLogins);
  return { ...accounts, logins: [...others, { user, sha256: sha256Of(token), until }] };
}

export function findLogin({ logins }: Accounts, token: string): StoredLogin | undefined {
  const sha256 = sha256Of(token);
  return logins.find((login) => login.sha256 === sha256);
}

function sha256Of(token: string): string {
  return createHash("sha256").update(token).digest("base64");
}
