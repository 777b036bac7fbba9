import { expect, test } from "vitest";
import { addUser, enable, grantRole, noAccounts } from "../src/auth/accounts.ts";
import { Caller } from "../src/auth/caller.ts";

const enabled = enable(grantRole(addUser(noAccounts, "root", undefined), "root", "root"));

test.for([
  ["read", false, false],
  ["read", true, false],
  ["write", false, false],
  ["write", true, true],
  ["administer", false, true],
] as const)("a %s certificate, logged in as root: %s, may change accounts: %s", ([permission, isRoot, may]) => {
  const caller = isRoot ? new Caller(enabled, "root", permission) : new Caller(noAccounts, undefined, permission);
  const check = expect(() => caller.requireAccountChanges());
  if (may) check.not.toThrow();
  else check.toThrow("etcdserver: permission denied");
});
