/** Passwords, logins and the permission of each method. The expected errors are those of etcd 3.7. */
import { hashSync } from "bcryptjs";
import { afterAll, beforeAll, expect, onTestFinished, test, vi } from "vitest";
import { Passwords } from "../src/auth/passwords.ts";
import { base64, enableLogins, login, post, readError } from "./json-calls.ts";
import { startSynod, type SynodServer } from "./synod-server.ts";
import { Store, storeOf } from "../src/store.ts";
import { internalsOf } from "@synod/client/internal";

const invalidToken = "etcdserver: invalid auth token";
const denied = "etcdserver: permission denied";
const failed = "etcdserver: authentication failed, invalid user ID or password";

let server: SynodServer;
let token: string;
let guest: string;

/** The lowest cost keeps the tests short. */
const hashed = (password: string): string => base64(hashSync(password, 4));
const asRoot = (route: string, body: object) => post(server, route, body, token);

async function newUser(name: string, hashedPassword = hashed("old")) {
  expect((await asRoot("auth/user/add", { name, hashedPassword })).error).toBeUndefined();
  return { name, password: "old" };
}

beforeAll(async () => {
  server = await startSynod();
  token = await enableLogins(server);
  guest = await login(server, await newUser("guest"));
});
afterAll(() => server[Symbol.asyncDispose]());

test("a user that is deleted while it waits for a lock does not get it", async () => {
  const name = base64("guarded");
  await asRoot("auth/role/add", { name: "locker" });
  await asRoot("auth/role/grant", {
    name: "locker",
    perm: { permType: "READWRITE", key: name, range_end: base64("h") },
  });
  const user = await newUser("waiter");
  await asRoot("auth/user/grant", { user: user.name, role: "locker" });
  const holder = await asRoot("lock/lock", { name });
  const waiting = post(server, "lock/lock", { name }, await login(server, user));
  await expect.poll(() => server.store.count("guarded/"), { interval: 5 }).toBe(2);
  await asRoot("auth/user/delete", { name: user.name });
  await asRoot("lock/unlock", { key: holder["key"] });
  expect([(await waiting).error, await server.store.count("guarded/")]).toEqual([invalidToken, 0]);
});

test("a user that is deleted while it waits to observe a leader is not told of one", async () => {
  const name = base64("hidden");
  const user = await newUser("observer");
  await asRoot("auth/user/grant", { user: user.name, role: "root" });
  const watches = vi.spyOn(Store.prototype, "history");
  onTestFinished(() => watches.mockRestore());
  const observing = post(server, "election/observe", { name }, await login(server, user));
  await expect.poll(() => watches.mock.calls.length, { interval: 5 }).toBeGreaterThan(0);
  await asRoot("auth/user/delete", { name: user.name });
  await asRoot("kv/put", { key: base64("hidden/1") });
  expect(JSON.stringify(await observing)).toContain(invalidToken);
});

test("a renewal does not use the client of the writes, and needs the permission for the keys of its lease", async () => {
  await asRoot("lease/grant", { ID: 501, TTL: 60 });
  await asRoot("kv/put", { key: base64("leased"), lease: 501 });
  onTestFinished(async () => void (await asRoot("lease/revoke", { ID: 501 })));
  const renewLease = vi.spyOn(internalsOf(server.store).connection.session, "submitCommand");
  onTestFinished(() => renewLease.mockRestore());
  expect(await asRoot("lease/keepalive", { ID: 501 })).toMatchObject({ result: { TTL: "60" } });
  expect(JSON.stringify(await post(server, "lease/keepalive", { ID: 501 }, guest))).toContain(denied);
  expect(renewLease).not.toHaveBeenCalled();
});

test("a list of leases for a user reads their keys together, and needs the permission for each", async () => {
  const ids = [601n, 602n, 603n];
  for (const id of ids) await server.store.grantLease({ id, ttlSeconds: 60 });
  onTestFinished(async () => void (await Promise.all(ids.map((id) => server.store.revokeLease(id)))));
  const lease = Store.prototype.lease.bind(storeOf(server.store));
  let running = 0;
  let maxRunning = 0;
  const reads = vi.spyOn(Store.prototype, "lease").mockImplementation((...asked) => {
    maxRunning = Math.max(maxRunning, ++running);
    return lease(...asked).finally(() => running--);
  });
  onTestFinished(() => reads.mockRestore());
  expect((await post(server, "lease/leases", {}, guest)).error).toBeUndefined();
  expect(maxRunning).toBeGreaterThanOrEqual(ids.length);
  await asRoot("kv/put", { key: base64("leased"), lease: 603 });
  expect((await post(server, "lease/leases", {}, guest)).error).toBe(denied);
});

const key = base64("a");
const member = { ID: 1, peerURLs: ["http://127.0.0.1:1"] };

test.for([
  ["auth/status", {}, "anybody"],
  ["cluster/member/list", {}, "user"],
  ["maintenance/status", {}, "user"],
  ["maintenance/alarm", { action: "GET" }, "user"],
  ["lease/grant", { TTL: 60 }, "user"],
  ["lease/timetolive", { ID: 99 }, "user"],
  ["lease/leases", {}, "user"],
  ["kv/range", { key }, "root"],
  ["kv/range", { key: base64("b"), range_end: key }, "root"],
  ["kv/put", { key }, "root"],
  ["kv/deleterange", { key }, "root"],
  ["kv/txn", { compare: [{ key }] }, "root"],
  ["kv/compaction", { revision: 1 }, "root"],
  ["lock/lock", { name: key }, "root"],
  ["lock/unlock", { key }, "root"],
  ["election/campaign", { name: key }, "root"],
  ["election/leader", { name: key }, "root"],
  ["election/proclaim", { leader: { key } }, "root"],
  ["election/resign", { leader: { key } }, "root"],
  ["maintenance/alarm", { action: "DEACTIVATE" }, "root"],
  ["maintenance/downgrade", { action: "CANCEL" }, "root"],
  ["maintenance/defragment", {}, "root"],
  ["maintenance/hash", {}, "root"],
  ["maintenance/hashkv", {}, "root"],
  ["maintenance/transfer-leadership", {}, "root"],
  ...["add", "remove", "update", "promote"].map((verb) => [`cluster/member/${verb}`, member, "root"] as const),
  ...["enable", "disable", "user/add", "user/get", "user/list", "user/delete", "user/changepw", "user/grant"]
    .concat("user/revoke", "role/add", "role/get", "role/list", "role/delete", "role/grant", "role/revoke")
    .map((route) => [`auth/${route}`, { name: "x" }, "root"] as const),
] as const)("%s %j is open to %s", async ([route, body, who]) => {
  expect((await post(server, route, body)).error).toBe(
    who === "anybody" ? undefined : "etcdserver: user name is empty",
  );
  expect((await post(server, route, body, guest)).error).toBe(who === "root" ? denied : undefined);
  expect((await post(server, route, body, "invented")).error).toBe(invalidToken);
});

test("a missing lease in the list of a transaction that does not run is no error", async () => {
  await asRoot("auth/role/add", { name: "writer" });
  await asRoot("auth/role/grant", { name: "writer", perm: { permType: "READWRITE", key } });
  const user = await newUser("writer");
  await asRoot("auth/user/grant", { user: "writer", role: "writer" });
  const transaction = { failure: [{ request_put: { key, lease: 99 } }] };
  expect(await post(server, "kv/txn", transaction, await login(server, user))).toMatchObject({ succeeded: true });
});

test("a grant replaces the one for the same range, and a revocation leaves others with the same first key", async () => {
  const single = { key };
  const range = { key, range_end: base64("c") };
  const grant = (perm: object) => asRoot("auth/role/grant", { name: "ranges", perm });
  const granted = async () => (await asRoot("auth/role/get", { role: "ranges" }))["perm"];
  await asRoot("auth/role/add", { name: "ranges" });
  for (const permType of ["READWRITE", "WRITE"]) await grant({ ...range, permType });
  expect(await granted()).toEqual([{ ...range, permType: "WRITE" }]);
  await grant(single);
  await asRoot("auth/role/revoke", { role: "ranges", ...single });
  expect(await granted()).toEqual([{ ...range, permType: "WRITE" }]);
  expect((await grant({ key, range_end: key })).error).toBe("etcdserver: invalid auth management");
});

test("a user that was added without a password never gets one", async () => {
  const user = { name: "certified", password: "" };
  const refusal = "password was given for no password user";
  await asRoot("auth/user/add", { ...user, options: { no_password: true } });
  await expect(login(server, user)).rejects.toThrow(refusal);
  await asRoot("auth/user/changepw", { name: user.name, hashedPassword: hashed("new") });
  await expect(login(server, { ...user, password: "new" })).rejects.toThrow(refusal);
});

test("an administrator that loses its role while a password is hashed adds no user", async () => {
  const user = await newUser("dismissed");
  await asRoot("auth/user/grant", { user: user.name, role: "root" });
  const own = await login(server, user);
  using hash = vi.spyOn(Passwords.prototype, "hash");
  hash.mockImplementation(async () => (await asRoot("auth/user/revoke", { name: user.name, role: "root" }), ""));
  expect((await post(server, "auth/user/add", { name: "accomplice", password: "new" }, own)).error).toBe(denied);
});

test("a hashed password can be added and changed, and never sets the empty password", async () => {
  const { name } = await newUser("hashed");
  await expect(login(server, { name, password: "" })).rejects.toThrow(failed);
  await asRoot("auth/user/changepw", { name, hashedPassword: hashed("new") });
  await login(server, { name, password: "new" });
  for (const hashedPassword of [hashed("other"), base64("no hash"), base64(`$2a$00$${"a".repeat(53)}`), ""]) {
    expect((await asRoot("auth/user/changepw", { name, hashedPassword })).error).toBeUndefined();
    for (const password of ["", "new"]) await expect(login(server, { name, password })).rejects.toThrow(failed);
  }
});

test.for([
  [{ hashedPassword: "no base64" }, "password was given for no password user"],
  [{ hashedPassword: base64(`$2a$31$${"a".repeat(53)}`) }, "bcrypt cost 31 (at most 16)"],
  [{ password: "a".repeat(73) }, "bcrypt: password length exceeds 72 bytes"],
] as const)("%j is refused", async ([given, error]) => {
  expect((await asRoot("auth/user/changepw", { name: "guest", ...given })).error).toContain(error);
});

test("a login that overlaps a change of the password gets no valid token", async () => {
  const user = await newUser("slow", base64(hashSync("old", 11)));
  const overlapping = post(server, "auth/authenticate", user);
  await readError(server, token);
  await asRoot("auth/user/changepw", { name: user.name, hashedPassword: hashed("new") });
  expect(await readError(server, (await overlapping).token ?? "none")).toBe(invalidToken);
});

test("tokens end with the password and with the user, also if the same ones are set again", async () => {
  const hashedPassword = hashed("old");
  const user = await newUser("ada", hashedPassword);
  const first = await login(server, user);
  await asRoot("auth/user/changepw", { name: "ada", hashedPassword });
  const second = await login(server, user);
  expect([await readError(server, first), await readError(server, second)]).toEqual([invalidToken, denied]);
  await asRoot("auth/user/delete", { name: "ada" });
  await newUser("ada", hashedPassword);
  expect(await readError(server, second)).toBe(invalidToken);
});

test("150 users can be added at once, and log in at once", async () => {
  const users = await Promise.all(Array.from({ length: 150 }, (_, number) => newUser(`many${number}`)));
  const tokens = await Promise.all(users.map((user) => login(server, user)));
  expect(new Set(await Promise.all(tokens.map((each) => readError(server, each))))).toEqual(new Set([denied]));
});

test("tokens end when logins are turned off, and only a root with its role lets them be turned on again", async () => {
  await asRoot("auth/disable", {});
  await post(server, "auth/user/revoke", { name: "root", role: "root" });
  expect((await post(server, "auth/enable")).error).toBe("etcdserver: root user does not have root role");
  await post(server, "auth/user/grant", { user: "root", role: "root" });
  await post(server, "auth/enable");
  expect(await readError(server, token)).toBe(invalidToken);
  token = await login(server);
  expect(await readError(server, token)).toBeUndefined();
});
