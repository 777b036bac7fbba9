/** The model checks each key of a range by itself. */
import fc from "fast-check";
import { expect, test } from "vitest";
import { noAccounts } from "../src/auth/accounts.ts";
import { mayUse } from "../src/auth/granted-ranges.ts";
import { isWithin } from "../src/ranges.ts";

const letters = [..."abcdef"];
/** Each bound, and a key between each two. */
const allKeys = letters.flatMap((letter) => [letter, `${letter}\0`]).map((key) => Buffer.from(key));
const range = fc
  .record({ key: fc.constantFrom(...letters), end: fc.constantFrom("", "\0", ...letters) })
  .filter(({ key, end }) => end < "a" || key < end);
const grant = fc.tuple(range, fc.constantFrom("READ", "WRITE", "READWRITE"));

const contains = ({ key, end }: { key: string; end: string }, one: Uint8Array): boolean =>
  isWithin({ key: Buffer.from(key), end: end === "" ? undefined : Buffer.from(end) }, one);

test.for(["READ", "WRITE"] as const)("a user has %s for a range if one of its roles allows each key in it", (use) => {
  const check = fc.property(fc.array(grant, { maxLength: 6 }), fc.array(range), (grants, wanted) => {
    const roles = grants.map(
      ([{ key, end }, type], index) => [index, [{ key: btoa(key), end: btoa(end), type }]] as const,
    );
    const accounts = { ...noAccounts, roles: Object.fromEntries(roles) };
    const user = { password: undefined, roles: Object.keys(accounts.roles) };
    const isAllowed = (key: Uint8Array): boolean =>
      grants.some(([each, type]) => type.includes(use) && contains(each, key));
    for (const each of wanted) {
      const expected = allKeys.filter((key) => contains(each, key)).every(isAllowed);
      expect(mayUse(accounts, user, use, Buffer.from(each.key), Buffer.from(each.end))).toBe(expected);
    }
  });
  fc.assert(check, { numRuns: 500, seed: 7 });
});
