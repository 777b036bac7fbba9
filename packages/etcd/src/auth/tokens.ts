/**
 * The tokens of logins. They are signed with the secret of the accounts, so a login writes nothing, and every node can
 * check every token. The signature also covers the user's password, so a token ends when that changes.
 */
import { createHmac, randomBytes, timingSafeEqual } from "node:crypto";
import { findUser, type Accounts } from "./accounts.ts";

/** How long a token is valid, in milliseconds. */
export const tokenMs = 24 * 60 * 60 * 1000;

export interface Claims {
  readonly user: string;
  /** The revision of the accounts at the login. */
  readonly revision: number;
  /** When the token expires, in milliseconds since 1970. */
  readonly until: number;
}

/** Gives the accounts a secret if they need one. */
export function withSecret(accounts: Accounts): Accounts {
  if (!accounts.isEnabled || accounts.secret !== undefined) return accounts;
  return { ...accounts, secret: randomBytes(32).toString("base64") };
}

/** Undefined if the accounts have no secret, or not this user. */
export function signToken(accounts: Accounts, clusterId: bigint, claims: Claims): string | undefined {
  const { secret } = accounts;
  const user = findUser(accounts, claims.user);
  if (secret === undefined || user === undefined) return undefined;
  const shown = `${Buffer.from(claims.user).toString("base64url")}.${claims.revision}.${claims.until}`;
  const signed = JSON.stringify([shown, String(clusterId), user.password, user.since]);
  return `${shown}.${createHmac("sha256", secret).update(signed).digest("base64url")}`;
}

/** Undefined unless the token has the right signature. It may have expired. */
function verifyToken(accounts: Accounts, clusterId: bigint, token: string): Claims | undefined {
  const [user = "", revision, until] = token.split(".", 3);
  const claims = { user: Buffer.from(user, "base64url").toString(), revision: Number(revision), until: Number(until) };
  const expected = signToken(accounts, clusterId, claims);
  if (expected === undefined) return undefined;
  const right = Buffer.from(expected);
  const given = Buffer.from(token);
  return right.length === given.length && timingSafeEqual(right, given) ? claims : undefined;
}

const maxVerified = 10_000;

/** Remembers the tokens with the right signature until the accounts change, because a client sends its token with each call. */
export class VerifiedTokens {
  readonly #clusterId: bigint;
  readonly #claims = new Map<string, Claims>();
  #accounts: Accounts | undefined;

  constructor(clusterId: bigint) {
    this.#clusterId = clusterId;
  }

  /** See `verifyToken`. */
  claimsOf(accounts: Accounts, token: string): Claims | undefined {
    if (accounts !== this.#accounts || this.#claims.size >= maxVerified) this.#claims.clear();
    this.#accounts = accounts;
    const known = this.#claims.get(token);
    if (known !== undefined) return known;
    const claims = verifyToken(accounts, this.#clusterId, token);
    if (claims !== undefined) this.#claims.set(token, claims);
    return claims;
  }
}
