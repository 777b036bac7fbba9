/** Tests a node that has not heard yet of the changes of accounts that another node has acknowledged. */
import { once } from "node:events";
import { afterAll, beforeAll, expect, test } from "vitest";
import { clusterSource, EtcdServer, type EtcdStore } from "../src/index.ts";
import { startSynod, type SynodServer } from "./synod-server.ts";

let first: SynodServer;
let late: EtcdServer;

async function post({ port }: { readonly port: number }, route: string, body: object, token?: string) {
  const headers = token === undefined ? {} : { authorization: token };
  const answer = await fetch(`http://127.0.0.1:${port}/v3/${route}`, {
    method: "POST",
    headers,
    body: JSON.stringify(body),
  });
  return (await answer.json()) as { readonly token?: string; readonly error?: string };
}

const root = { name: "root", password: "secret" };
const key = { key: "YQ==" };

beforeAll(async () => {
  first = await startSynod();
  await post(first, "auth/user/add", root);
  await post(first, "auth/role/add", { name: "root" });
  await post(first, "auth/user/grant", { user: "root", role: "root" });
  await post(first, "auth/enable", {});
  const store = {
    range: first.store.range.bind(first.store),
    transact: first.store.transact.bind(first.store),
    changes: async function* ({ signal }: { readonly signal: AbortSignal }) {
      await once(signal, "abort");
      yield* [];
    },
  } as unknown as EtcdStore;
  const status = async () => ({ leader: 1, roles: [], sentMessages: 0 });
  const cluster = clusterSource({ name: "test", node: 2, members: () => [], status });
  late = await EtcdServer.start({ store, cluster, host: "127.0.0.1", port: 0 });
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
