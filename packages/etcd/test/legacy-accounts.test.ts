/** The accounts under the empty key of an earlier store, and their way into a current one. */
import { createHash } from "node:crypto";
import { Cluster } from "@synod/cluster";
import { hashSync } from "bcryptjs";
import { afterAll, beforeAll, beforeEach, expect, onTestFinished, test } from "vitest";
import type { KeyValueClient } from "@synod/client";
import { Access } from "../src/auth/access.ts";
import type { AccountInternals } from "../src/auth/account-storage.ts";
import { addRole } from "../src/auth/accounts.ts";
import { storageOf } from "../src/legacy/upgrading-accounts.ts";
import type { Call } from "../src/server/method.ts";

const needsLogin = "etcdserver: user name is empty";

/** As an earlier release wrote them, after a login that got the token "earlier". */
const earlierAccounts = JSON.stringify({
  isEnabled: true,
  revision: 5,
  users: { root: { password: hashSync("secret", 4), roles: ["root"] }, certified: { roles: [] } },
  roles: { root: [] },
  logins: [{ user: "root", sha256: createHash("sha256").update("earlier").digest("base64"), until: Date.now() + 1e7 }],
});

/** The internals of a store that the test switches. The keys are those of a real store. */
class Switchable implements AccountInternals {
  isCurrent = false;
  #stored = { version: 0, bytes: new Uint8Array() as Uint8Array, revision: 0 };
  #changed = Promise.withResolvers<void>();

  async switch(): Promise<void> {
    const bytes = await store.getBytes("");
    if (bytes !== undefined) await this.writeAccounts(0, bytes);
    this.isCurrent = true;
    if (bytes !== undefined) await store.put("", "the accounts have moved");
  }

  async status() {
    const sizes = { revision: 0, compacted: 0, sizeBytes: 0, historyBytes: 0, quotaBytes: 0 };
    return { isCurrent: this.isCurrent, ...sizes, isFull: false, imported: undefined };
  }

  async accounts({ after = -1 } = {}) {
    while (this.#stored.version <= after) await this.#changed.promise;
    return this.#stored;
  }

  async writeAccounts(version: number, bytes: Uint8Array) {
    if (version !== this.#stored.version) return { ...this.#stored, isWritten: false };
    this.#stored = { version: version + 1, bytes, revision: 0 };
    this.#changed.resolve();
    this.#changed = Promise.withResolvers();
    return { ...this.#stored, isWritten: true };
  }
}

let cluster: Cluster;
let store: KeyValueClient;
let internals: Switchable;

beforeAll(async () => {
  cluster = await Cluster.start({ nodes: 1, placement: "cluster", onNotice: () => undefined });
  store = cluster.client();
});
beforeEach(async () => {
  internals = new Switchable();
  await store.put("", earlierAccounts);
});
afterAll(async () => {
  store.close();
  await cluster.close();
});

async function startNode(keys = store): Promise<Access> {
  const access = new Access(store, { storage: storageOf(keys, internals) });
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

test("150 logins at once are stored as an earlier release expects them, without a secret", async () => {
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

test("tokens outlast the switch, after which the key means nothing and logins write nothing", async () => {
  const [one, other] = [await startNode(), await startNode()];
  const before = await one.login("root", "secret");
  await internals.switch();
  await store.put("", earlierAccounts.replace("true", "false"));
  const after = await one.login("root", "secret");
  const { version } = await internals.accounts();
  await other.login("root", "secret");
  expect(await internals.accounts()).toMatchObject({ version });
  for (const access of [one, other]) {
    const users = await Promise.all([undefined, "earlier", before, after].map((token) => userAt(access, token)));
    expect(users).toEqual([needsLogin, "root", "root", "root"]);
  }
});

test("a node notices the switch of a store without accounts, and then follows the new ones", async () => {
  await store.delete("");
  const access = await startNode();
  await internals.switch();
  await internals.writeAccounts(0, Buffer.from(earlierAccounts));
  await expect.poll(() => userAt(access)).toBe(needsLogin);
});

test("accounts that were lost just before the switch are written to their new place", async () => {
  const access = await startNode();
  internals.isCurrent = true;
  expect((await access.refresh()).isEnabled).toBe(true);
  await expect.poll(async () => (await internals.accounts()).version).toBe(1);
  expect(await userAt(await startNode(), "earlier")).toBe("root");
});

test("a change that reaches the key just after the switch is made again in the new place", async () => {
  await store.delete("");
  const access = await startNode(withStep("transact", async () => void (internals.isCurrent = true)));
  await access.change((accounts) => addRole(accounts, "late"));
  expect((await startNode()).accounts.roles).toEqual({ late: [] });
  expect(await store.get("")).toBeUndefined();
});

test("a node that starts during the switch does not take the replaced key for the accounts", async () => {
  const access = await startNode(withStep("range", () => internals.switch()));
  expect(await userAt(access, "earlier")).toBe("root");
});
