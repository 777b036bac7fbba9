/** A user reaches other keys neither through streams nor through leases. The expected errors are those of etcd 3.7. */
import { afterAll, beforeAll, expect, onTestFinished, test } from "vitest";
import { base64, enableLogins, login, post } from "./json-calls.ts";
import { startSynod, type SynodServer } from "./synod-server.ts";

const denied = "etcdserver: permission denied";
const [own, other] = [base64("a"), base64("b")];

let server: SynodServer;
let token: string;

/** The user may read and write its own key, which has lease 1. The other key has lease 2. */
beforeAll(async () => {
  server = await startSynod();
  const user = { name: "user", password: "secret" };
  for (const [index, key] of [own, other].entries()) {
    await post(server, "lease/grant", { ID: index + 1, TTL: 600 });
    await post(server, "kv/put", { key, lease: index + 1 });
  }
  await post(server, "auth/role/add", { name: "owner" });
  await post(server, "auth/role/grant", { name: "owner", perm: { permType: "READWRITE", key: own } });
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
  await post(server, "lease/grant", { ID: 3, TTL: 600 }, token);
  expect(await post(server, "lease/keepalive", { ID: 3 })).toMatchObject({ error: { message } });
  expect(await post(server, "lease/revoke", { ID: 3 })).toMatchObject({ message });
  expect(await post(server, "lease/revoke", { ID: 3 }, token)).toHaveProperty("header");
});
