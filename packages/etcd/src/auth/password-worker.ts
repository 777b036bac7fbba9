/** Calculates hashes of passwords in a thread of its own, because each takes as long as a thousand calls. */
import { scryptSync, timingSafeEqual } from "node:crypto";
import { compareSync, hashSync } from "bcryptjs";

/** The same cost as in etcd. Each increment doubles the time for a hash. */
const cost = 10;
const scryptBytes = 32;

export function hash({ password }: { readonly password: string }): string {
  return hashSync(password, cost);
}

export function check({ password, hashed }: { readonly password: string; readonly hashed: string }): boolean {
  if (/^\$2[aby]?\$(0[4-9]|[1-3]\d)\$[./A-Za-z0-9]{53}$/.test(hashed)) return compareSync(password, hashed);
  // Earlier releases used scrypt.
  const [salt = "", base64 = ""] = hashed.split(":");
  const expected = Buffer.from(base64, "base64");
  // The stored hash may be any text. If it were empty, every password would match.
  if (expected.length !== scryptBytes) return false;
  return timingSafeEqual(scryptSync(password, Buffer.from(salt, "base64"), scryptBytes), expected);
}
