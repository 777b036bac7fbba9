/** The accounts of a current store, and its signed tokens. */
import { afterAll, beforeAll, expect, onTestFinished, test, vi } from "vitest";
import { Access, type AccessOptions } from "../src/auth/access.ts";
import { encodeAccounts } from "../src/auth/accounts-format.ts";
import { addRole, noAccounts } from "../src/auth/accounts.ts";
import { clusterSource, EtcdServer } from "../src/index.ts";
import { resetAccounts } from "../src/internal.ts";
import type { Call } from "../src/server/method.ts";
import { enableLogins, login, post, readError } from "./json-calls.ts";
import { startSynod, type SynodServer } from "./synod-server.ts";
import { storeOf } from "../src/store.ts";

const invalidToken = "etcdserver: invalid auth token";
const needsLogin = "etcdserver: user name is empty";

let server: SynodServer;
let token: string;

beforeAll(async () => {
  server = await startSynod();
  token = await enableLogins(server);
});
afterAll(() => server[Symbol.asyncDispose]());

/** Another node with the same store. */
async function otherServer(name = "test"): Promise<EtcdServer> {
  const status = async () => ({ leader: 1, roles: [], sentMessages: 0 });
  const cluster = clusterSource({ name, node: 2, members: () => [], status });
  const other = await EtcdServer.start({ store: server.store, cluster, host: "127.0.0.1", port: 0 });
  onTestFinished(() => other.close());
  return other;
}

test("accounts add no revision, logins write nothing, and no key shows them", async () => {
  const { version } = await storeOf(server.store).accounts();
  await Promise.all(Array.from({ length: 150 }, () => login(server)));
  expect(await storeOf(server.store).accounts()).toMatchObject({ version, revision: 1 });
  expect(await server.store.range({ key: new Uint8Array(), end: Uint8Array.of(0) })).toMatchObject({ count: 0 });
});

test("the empty key does not turn logins off", async () => {
  await server.store.put("", encodeAccounts({ ...noAccounts, revision: 99 }));
  expect([await readError(server), await readError(await otherServer())]).toEqual([needsLogin, needsLogin]);
});

test("a token works on every node of its cluster, and only there", async () => {
  expect(await readError(await otherServer(), token)).toBeUndefined();
  expect(await readError(await otherServer("other"), token)).toBe(invalidToken);
});

test("a token with any other character is refused", async () => {
  for (const [index, character] of [...token].entries()) {
    const changed = token.slice(0, index) + (character === "1" ? "2" : "1") + token.slice(index + 1);
    expect(await readError(server, changed)).toBe(invalidToken);
  }
});

test("a token expires after 24 hours", async () => {
  const later = vi.spyOn(Date, "now").mockReturnValue(Date.now() + 24 * 60 * 60 * 1000);
  onTestFinished(() => later.mockRestore());
  expect(await readError(server, token)).toBe(invalidToken);
});

test("another node learns by itself that a user was deleted", async () => {
  const other = await otherServer();
  const user = { name: "ada", password: "ada" };
  await post(server, "auth/user/add", user, token);
  const own = await login(other, user);
  expect(await readError(other, own)).toBe("etcdserver: permission denied");
  await post(server, "auth/user/delete", user, token);
  await expect.poll(() => readError(other, own)).toBe(invalidToken);
});

function newAccess(options?: AccessOptions, store = storeOf(server.store)): Access {
  const access = new Access(store, options);
  onTestFinished(() => access.close());
  return access;
}

const certifiedRoot = { header: () => undefined, peer: { certificate: {}, commonName: "root" } } as unknown as Call;

test("a write certificate does not allow root to administer the cluster", async () => {
  await newAccess({ permissionOf: () => "administer" }).requireAdministration(certifiedRoot);
  const writing = newAccess({ permissionOf: () => "write" });
  await expect(writing.requireAdministration(certifiedRoot)).rejects.toThrow("permission denied");
});

test("a certificate names no user for a member without --client-cert-auth", async () => {
  const access = newAccess({ certificatesNameUsers: false });
  await expect(access.requireAdministration(certifiedRoot)).rejects.toThrow(needsLogin);
});

test("two nodes that change the accounts at once keep both changes", async () => {
  const names = ["one", "two"];
  await Promise.all(names.map((name) => newAccess().change((now) => addRole(now, name))));
  expect(await post(server, "auth/role/list", {}, token)).toMatchObject({ roles: expect.arrayContaining(names) });
});

test("a late answer does not bring back earlier accounts", async () => {
  const store = storeOf(server.store);
  const access = newAccess({}, store);
  const earlier = await store.accounts();
  const late = Promise.withResolvers<typeof earlier>();
  vi.spyOn(store, "accounts").mockReturnValueOnce(late.promise);
  const refreshed = access.refresh();
  await access.change((now) => addRole(now, "later"));
  late.resolve(earlier);
  expect((await refreshed).roles).toHaveProperty("later");
});

test("a node that has failed to follow the accounts does not keep using its copy", async () => {
  const store = storeOf(server.store);
  vi.spyOn(store, "accountsAfter").mockRejectedValue(new Error("overloaded"));
  const access = newAccess({}, store);
  await access.known();
  await post(server, "auth/role/add", { name: "missed" }, token);
  expect((await access.known()).roles).toHaveProperty("missed");
});

test("readable accounts are replaced only by force, and root gets no empty password", async () => {
  await expect(resetAccounts(server.store, { rootPassword: "", force: true })).rejects.toThrow("is empty");
  await expect(resetAccounts(server.store, { rootPassword: undefined })).rejects.toThrow("add --force");
  await resetAccounts(server.store, { rootPassword: "secret", force: true });
  await expect.poll(() => readError(server, token)).toBe(invalidToken);
});

test.for(["", "no JSON", "null", "{}", '{"isEnabled":false}'])(
  "the accounts %j refuse every call until they are reset",
  async (text) => {
    await storeOf(server.store).writeAccounts((await storeOf(server.store).accounts()).version, Buffer.from(text));
    await expect.poll(() => readError(server)).toContain("run synod reset-accounts");
    const restarted = await otherServer();
    for (const route of ["auth/status", "auth/authenticate", "auth/disable", "lease/grant", "cluster/member/list"]) {
      expect((await post(restarted, route)).error).toContain("run synod reset-accounts");
    }
    await resetAccounts(server.store, { rootPassword: undefined });
    expect([await readError(server), await readError(restarted)]).toEqual([undefined, undefined]);
  },
);
