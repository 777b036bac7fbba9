/** A member whose disk has failed serves through the others, but must not look healthy. */
import { expect, test } from "vitest";
import { newNode, serve } from "./beside-replica.ts";
import { base64, enableLogins, post, readError } from "./json-calls.ts";

test("the read of etcdctl endpoint health fails while a role has stopped, also without a login", async () => {
  const view = { leader: 1n, term: 1, index: 0, appliedIndex: 0, storedBytes: 0, failedRole: "acceptor" };
  const cluster = { clusterId: 1n, memberId: 1n, view: async () => view };
  const { server } = await serve(newNode().ownStore, { cluster });
  const health = { key: base64("health") };
  const unavailable = { code: 14, message: expect.stringContaining("the acceptor of this member has stopped") };
  expect(await post(server, "kv/range", health)).toMatchObject(unavailable);
  expect(await readError(server)).toBeUndefined();
  const token = await enableLogins(server);
  expect(await post(server, "kv/range", health)).toMatchObject(unavailable);
  Object.assign(view, { failedRole: undefined });
  expect(await post(server, "kv/range", health, token)).toHaveProperty("header");
});
