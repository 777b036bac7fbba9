/** A user reaches other keys through no transaction, stream or lease. The expected errors are those of etcd 3.7. */
import { SessionStore } from "@synod/client/internal";
import { afterAll, beforeAll, expect, onTestFinished, test, vi } from "vitest";
import { base64, enableLogins, login, post } from "./json-calls.ts";
import { startSynod, type SynodServer } from "./synod-server.ts";

const denied = "etcdserver: permission denied";
const own = base64("a");
const other = base64("b");
const readable = base64("r");
const writable = base64("w");

let server: SynodServer;
let token: string;

/** The keys have the leases 1 to 4. The user may read and write its own key, and only read or write the last two. */
beforeAll(async () => {
  server = await startSynod();
  const user = { name: "user", password: "secret" };
  for (const [index, key] of [own, other, readable, writable].entries()) {
    await post(server, "lease/grant", { ID: index + 1, TTL: 600 });
    await post(server, "kv/put", { key, lease: index + 1 });
  }
  await post(server, "auth/role/add", { name: "owner" });
  for (const [permType, key] of Object.entries({ READWRITE: own, READ: readable, WRITE: writable }))
    await post(server, "auth/role/grant", { name: "owner", perm: { permType, key } });
  await post(server, "auth/user/add", user);
  await post(server, "auth/user/grant", { user: user.name, role: "owner" });
  await enableLogins(server);
  token = await login(server, user);
});
afterAll(() => server[Symbol.asyncDispose]());

async function firstAnswer(route: string, body: object): Promise<unknown> {
  const ending = new AbortController();
  onTestFinished(() => ending.abort());
  const request = {
    method: "POST",
    headers: { authorization: token },
    body: JSON.stringify(body),
    signal: ending.signal,
  };
  const answer = await fetch(`http://127.0.0.1:${server.port}/v3/${route}`, request);
  let text = "";
  for await (const part of answer.body ?? []) if ((text += Buffer.from(part).toString()).includes("\n")) break;
  return JSON.parse(text.split("\n")[0] ?? "");
}

test("a user may watch its own key", async () => {
  const answer = await firstAnswer("watch", { create_request: { key: own, start_revision: 1 } });
  expect(answer).toEqual({ result: { header: expect.anything(), created: true } });
});

test.for([{ key: other }, { key: other, start_revision: 1 }, { key: own, range_end: base64("c") }])(
  "the watch %j is refused",
  async (create_request) => {
    const cancel_reason = `rpc error: code = PermissionDenied desc = ${denied}`;
    expect(await firstAnswer("watch", { create_request })).toMatchObject({ result: { canceled: true, cancel_reason } });
  },
);

test("a user gets no snapshot", async () => {
  expect(await firstAnswer("maintenance/snapshot", {})).toMatchObject({ error: { message: denied } });
});

test.for([
  ["kv/put", (lease: number) => ({ key: own, lease })],
  ["lease/timetolive", (ID: number) => ({ ID, keys: true })],
  ["lease/revoke", (ID: number) => ({ ID })],
] as const)("%s needs the permission for the keys of its lease", async ([route, bodyWith]) => {
  expect(await post(server, route, bodyWith(2), token)).toMatchObject({ message: denied });
  expect(await post(server, route, bodyWith(1), token)).toHaveProperty("header");
});

test("a lease without keys can be neither renewed nor revoked without a login", async () => {
  const message = "etcdserver: user name is empty";
  await post(server, "lease/grant", { ID: 5, TTL: 600 }, token);
  expect(await post(server, "lease/keepalive", { ID: 5 })).toMatchObject({ error: { message } });
  expect(await post(server, "lease/revoke", { ID: 5 })).toMatchObject({ message });
  expect(await post(server, "lease/revoke", { ID: 5 }, token)).toHaveProperty("header");
});

test("the keys of a lease are shown to their readers, and only their writers end it", async () => {
  expect(await post(server, "lease/timetolive", { ID: 3, keys: true }, token)).toMatchObject({ keys: [readable] });
  expect(await post(server, "lease/timetolive", { ID: 4, keys: true }, token)).toMatchObject({ message: denied });
  expect(await post(server, "lease/revoke", { ID: 3 }, token)).toMatchObject({ message: denied });
});

test.for([
  [["a", "w"], undefined],
  [["a", "a\0"], denied],
  [["A"], denied],
  [["w", "x"], denied],
] as const)("a revoke gets for the keys %j, attached just before its slot, the error %s", async ([keys, error]) => {
  const root = await login(server);
  const { ID } = await post(server, "lease/grant", { TTL: 600 }, token);
  const commands = vi.spyOn(SessionStore.prototype, "leases");
  onTestFinished(() => commands.mockRestore());
  commands.mockImplementationOnce(async function (this: SessionStore, ...call) {
    for (const key of keys) await post(server, "kv/put", { key: base64(key), lease: ID }, root);
    return this.leases(...call);
  });
  expect((await post(server, "lease/revoke", { ID }, token)).error).toBe(error);
  for (const key of keys) expect((await server.store.get(key)) !== undefined).toBe(error === denied);
});

const ownAndOther = { key: own, range_end: base64("c") };

test.for([
  [{ compare: [{ key: readable }] }, undefined],
  [{ compare: [ownAndOther] }, denied],
  [{ success: [{ request_range: { key: readable } }] }, undefined],
  [{ success: [{ request_range: { key: writable } }] }, denied],
  [{ success: [{ request_range: ownAndOther }] }, denied],
  [{ success: [{ request_put: { key: writable } }] }, undefined],
  [{ success: [{ request_put: { key: writable, prev_kv: true } }] }, denied],
  [{ success: [{ request_put: { key: own, lease: 2 } }] }, denied],
  [{ success: [{ request_delete_range: { key: writable } }] }, undefined],
  [{ success: [{ request_delete_range: { key: writable, prev_kv: true } }] }, denied],
  [{ success: [{ request_delete_range: ownAndOther }] }, denied],
] as const)(
  "the transaction %j gets the error %s, also if it is nested or does not run",
  async ([transaction, error]) => {
    const nested = [{ request_txn: transaction }];
    for (const body of [transaction, { success: nested }, { failure: nested }])
      expect((await post(server, "kv/txn", body, token)).error).toBe(error);
  },
);
