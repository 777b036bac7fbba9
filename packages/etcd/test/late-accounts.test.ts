/** Tests a node that has not heard yet of the changes of accounts that another node has acknowledged. */
import { afterAll, beforeAll, expect, onTestFinished, test, vi } from "vitest";
import { clusterSource, EtcdServer } from "../src/index.ts";
import { enableLogins, post, root } from "./json-calls.ts";
import { startSynod, type SynodServer } from "./synod-server.ts";
import { Store } from "../src/store.ts";
import { deafStoreOf } from "./beside-replica.ts";

let first: SynodServer;
let late: EtcdServer;

const key = { key: "YQ==" };

beforeAll(async () => {
  first = await startSynod();
  await enableLogins(first);
  const status = async () => ({ leader: 1, roles: [], sentMessages: 0 });
  const cluster = clusterSource({ name: "test", node: 2, members: () => [], status });
  late = await EtcdServer.startOn(deafStoreOf(first.store), { cluster, host: "127.0.0.1", port: 0 });
  expect((await post(late, "kv/range", key)).error).toBe("etcdserver: user name is empty");
});
afterAll(async () => {
  await late.close();
  await first[Symbol.asyncDispose]();
});

test.for(["kv/range", "auth/user/list"])("%s accepts a token that another node has just created", async (route) => {
  const { token } = await post(first, "auth/authenticate", root);
  expect((await post(late, route, key, token)).error).toBeUndefined();
});

test("a token that no node has created is refused", async () => {
  expect((await post(late, "kv/range", key, "invented")).error).toBe("etcdserver: invalid auth token");
});

test("a user that another node has just added can log in", async () => {
  const { token } = await post(first, "auth/authenticate", root);
  const user = { name: "ada", password: "other" };
  await post(first, "auth/user/add", user, token);
  expect(await post(late, "auth/authenticate", user)).toHaveProperty("token");
});

test("a token has the roles that another node granted before the login", async () => {
  const { token } = await post(first, "auth/authenticate", root);
  const user = { name: "grace", password: "other" };
  await post(late, "auth/user/add", user, token);
  await post(first, "auth/user/grant", { user: "grace", role: "root" }, token);
  const own = (await post(first, "auth/authenticate", user)).token;
  expect((await post(late, "kv/range", key, own)).error).toBeUndefined();
});

async function snapshotFor(token: string): Promise<Buffer> {
  const request = { method: "POST", headers: { authorization: token }, body: "{}" };
  const answer = await fetch(`http://127.0.0.1:${late.port}/v3/maintenance/snapshot`, request);
  const lines = (await answer.text()).trim().split("\n");
  return Buffer.concat(lines.map((line) => Buffer.from(JSON.parse(line).result.blob, "base64")));
}

test("a snapshot has a role that another node has just added", async () => {
  const { token = "" } = await post(late, "auth/authenticate", root);
  await post(first, "auth/role/add", { name: "newest-role" }, token);
  expect((await snapshotFor(token)).includes("newest-role")).toBe(true);
});

/** Until the test ends, this work is done whenever a snapshot begins to read the keys. */
function beforeKeys(work: () => Promise<unknown>): void {
  const { pages } = Store.prototype;
  const spy = vi.spyOn(Store.prototype, "pages").mockImplementation(async function* (this: Store, ...given) {
    await work();
    yield* pages.apply(this, given);
  });
  onTestFinished(() => spy.mockRestore());
}

test("a snapshot has the keys and the roles of one moment", async () => {
  const { token = "" } = await post(late, "auth/authenticate", root);
  const names = ["earlier-key", "middle-role", "later-key"] as const;
  await first.store.put("acknowledged-key", "");
  beforeKeys(async () => {
    await first.store.put(names[0], "");
    await post(first, "auth/role/add", { name: names[1] }, token);
    await first.store.put(names[2], "");
  });
  const file = await snapshotFor(token);
  expect(file.includes("acknowledged-key")).toBe(true);
  const found = names.filter((name) => file.includes(name));
  expect(found).toEqual(names.slice(0, found.length));
});

test("a snapshot succeeds although each revision is compacted at once", async () => {
  const { token = "" } = await post(late, "auth/authenticate", root);
  beforeKeys(async () => {
    await first.store.put("busy-key", "");
    await first.store.compact((await first.store.revision()) - 1);
  });
  expect((await snapshotFor(token)).includes("busy-key")).toBe(true);
});
