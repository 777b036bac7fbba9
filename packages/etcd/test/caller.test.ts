import { X509Certificate } from "node:crypto";
import { expect, test } from "vitest";
import { addRole, addUser, enable, grantPermission, grantRole, merge, noAccounts } from "../src/auth/accounts.ts";
import { Caller } from "../src/auth/caller.ts";
import { GuardedStore } from "../src/auth/guarded-store.ts";
import { peerOf } from "../src/server/peer.ts";
import { requireKey } from "../src/services/turns.ts";
import type { Access } from "../src/auth/access.ts";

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

function guarded(store: object, caller: Caller): GuardedStore {
  const run: Access["run"] = async (_, check, use) => (check(caller), use(store as never, caller));
  return new GuardedStore({ run } as Access, {} as never);
}

test.for(["renewLease", "revokeLease"] as const)("a read certificate does not allow %s", async (method) => {
  const store = guarded({ [method]: async () => 1 }, new Caller(noAccounts, undefined, "read"));
  await expect(store[method](1n)).rejects.toThrow("etcdserver: permission denied");
});

test.for([
  ["read", "etcdserver: permission denied"],
  ["write", "etcdserver: key is not provided"],
] as const)("with a %s certificate, an unlock without a key fails with %s", async ([permission, message]) => {
  const context = { access: { of: async () => new Caller(noAccounts, undefined, permission) } };
  await expect(requireKey(context as never, Buffer.alloc(0), {} as never)).rejects.toThrow(message);
});

test("an import changes no user or role that exists, and leaves logins on", () => {
  const own = addRole(addUser(enabled, "both", "own"), "both");
  const others = addRole(addUser(addUser(noAccounts, "both", "imported"), "new", "imported"), "both");
  const merged = merge(own, grantPermission(others, "both", { type: "READ", key: btoa("a"), end: "" }));
  expect(merged).toMatchObject({ isEnabled: true, users: { ...own.users, new: { password: "imported" } } });
  expect(merged.roles).toEqual(own.roles);
});

test("as in etcd, a certificate names the user of its last common name, whatever signs that has", () => {
  // Its subject is /CN=root/O=x+CN=Doe, Jane
  const certificate = new X509Certificate(`-----BEGIN CERTIFICATE-----
MIIBATCBtAIBATAFBgMrZXAwLTENMAsGA1UEAwwEcm9vdDEcMAgGA1UECgwBeDAQ
BgNVBAMMCURvZSwgSmFuZTAeFw0yNzAxMDUyMjA5MTZaFw0yNzAxMDYyMjA5MTZa
MC0xDTALBgNVBAMMBHJvb3QxHDAIBgNVBAoMAXgwEAYDVQQDDAlEb2UsIEphbmUw
KjAFBgMrZXADIQDvhGDh0GvAMbOjsig9KDliyEK2IwMjwnrT2lLxYSlMIjAFBgMr
ZXADQQA0rNyX1IqlEFFzKTffFed7WRnjIMZaTO2izIY0HD5VSwTp5zLmxF9DjwpC
GNj/tGcxmugdC5uv4wlf5bqZ1JwP
-----END CERTIFICATE-----`);
  const socket = { authorized: true, getPeerCertificate: () => certificate.toLegacyObject() };
  expect(peerOf(socket as never).commonName).toBe("Doe, Jane");
  expect(peerOf({ ...socket, authorized: false } as never).commonName).toBeUndefined();
});
