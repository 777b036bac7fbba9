/** The accounts under the empty key, for a store of the program's own. */
import { createHash } from "node:crypto";
import { Cluster } from "@synod/cluster";
import { hashSync } from "bcryptjs";
import { afterAll, beforeAll, beforeEach, expect, onTestFinished, test } from "vitest";
import type { KeyValueClient } from "@synod/client";
import { Access } from "../src/auth/access.ts";
import { AccountsKey } from "../src/auth/accounts-key.ts";
import type { Call } from "../src/server/method.ts";

const needsLogin = "etcdserver: user name is empty";

/** After a login that got the token "earlier". */
const earlierAccounts = JSON.stringify({
  isEnabled: true,
  revision: 5,
  users: { root: { password: hashSync("secret", 4), roles: ["root"] }, certified: { roles: [] } },
  roles: { root: [] },
  logins: [{ user: "root", sha256: createHash("sha256").update("earlier").digest("base64"), until: Date.now() + 1e7 }],
});

let cluster: Cluster;
let store: KeyValueClient;

beforeAll(async () => {
  cluster = await Cluster.start({ nodes: 1, placement: "cluster", onNotice: () => undefined });
  store = cluster.client();
});
beforeEach(async () => {
  await store.put("", earlierAccounts);
});
afterAll(async () => {
  store.close();
  await cluster.close();
});

async function startNode(keys = store): Promise<Access> {
  const access = new Access(store, { storage: new AccountsKey(keys) });
  onTestFinished(() => access.close());
  await access.ready();
  return access;
}

/** The user of a call, or the error. */
async function userAt(access: Access, token?: string): Promise<string | undefined> {
  const header = (name: string) => (name === "token" ? token : undefined);
  try {
    const caller = await access.of({ header, peer: {} } as Call);
    caller.requireUser();
    return caller.name;
  } catch (failure) {
    return failure instanceof Error ? failure.message : undefined;
  }
}

/** The store, but with a step before each call of a method. */
function withStep(method: "range" | "transact", step: () => Promise<void>): KeyValueClient {
  const { range, transact, changes } = store;
  const plain = { range: range.bind(store), transact: transact.bind(store), changes: changes.bind(store) };
  const stepped = async (request: never) => {
    await step();
    return plain[method](request);
  };
  return { ...plain, [method]: stepped } as KeyValueClient;
}

test("150 logins at once are stored without a secret", async () => {
  const access = await startNode();
  const tokens = await Promise.all(Array.from({ length: 150 }, () => access.login("root", "secret")));
  const stored = (await store.get("")) ?? "";
  for (const token of tokens) expect(stored).toContain(createHash("sha256").update(token).digest("base64"));
  expect(stored).not.toContain("secret");
});

test("a login that overlaps a change of the password by another node fails", async () => {
  let isDue = false;
  const changePassword = async (): Promise<void> => {
    if (isDue) await store.put("", earlierAccounts.replace(/\$2[^"]+/, "other"));
    isDue = false;
  };
  const access = await startNode(withStep("transact", changePassword));
  isDue = true;
  await expect(access.login("root", "secret")).rejects.toThrow("authentication failed");
});

test.for([undefined, "", "no JSON", "{}"])("a running node writes the accounts back over %j", async (value) => {
  const access = await startNode();
  await (value === undefined ? store.delete("") : store.put("", value));
  expect((await access.refresh()).isEnabled).toBe(true);
  await expect.poll(() => store.get("")).toBe(earlierAccounts);
});

test.for(["", "no JSON"])("a node that starts with %j refuses all calls", async (value) => {
  await store.put("", value);
  await expect(startNode()).rejects.toThrow("run synod reset-accounts");
});

test("the token of a stored login is valid", async () => {
  const access = await startNode();
  expect([await userAt(access), await userAt(access, "earlier")]).toEqual([needsLogin, "root"]);
});
