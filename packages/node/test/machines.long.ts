/** Machines on separate nodes, which get the module and the limits from their settings. */
import { connect, NotPermitted, type RemoteCluster } from "@synod/client";
import { loadClientConfigPromise, loadNodeConfigPromise, Node } from "@synod/node";
import { addClient, initCluster } from "@synod/node/init";
import { freePorts } from "@synod/transports/network";
import * as Effect from "effect/Effect";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { account } from "./accounts.ts";
import { newFolder } from "./folders.ts";
import { patient, soon } from "./patience.ts";

const machines = join(import.meta.dirname, "accounts.ts");

async function newCluster(protocol: string, size: number) {
  const dir = join(newFolder(), "nodes");
  const hosts = new Map((await freePorts(size)).map((port, index) => [index + 1, `127.0.0.1:${port}`]));
  const made = await Effect.runPromise(Effect.scoped(initCluster({ dir, hosts, protocol })));
  const startNode = async (folder: string, settings: Record<string, string>): Promise<Node> => {
    const flags = { observe: "127.0.0.1:0", ...settings };
    const config = await loadNodeConfigPromise({ file: join(folder, "node.yaml"), environment: {}, flags });
    const node = await Node.start(config, { onNotice: () => undefined });
    onTestFinished(() => node.close());
    return node;
  };
  return {
    start: (settings: Record<string, string>) =>
      Promise.all(made.nodes.map(({ folder }) => startNode(folder, settings))),
    async connect(may?: "read" | "write"): Promise<RemoteCluster> {
      const folder = may === undefined ? made.client : await Effect.runPromise(addClient(dir, may, may));
      const settings = await loadClientConfigPromise({ file: join(folder, "synod.yaml"), environment: {} });
      return connect({ ...settings, deadlineMs: soon.timeout });
    },
  };
}

test("with cheap, a call that does not end fails alone, a reader subscribes, and the next leader goes on", async () => {
  const world = await newCluster("cheap", 3);
  const nodes = await world.start({ machines, "call-limit-ms": "1000" });
  await using cluster = await world.connect();
  await using reader = await world.connect("read");
  const bank = cluster.clientOf(account);
  const view = reader.clientOf(account);
  expect(await view.cents(undefined, patient)).toBe(0);
  await expect(view.pay(1)).rejects.toThrow(NotPermitted);
  const answers = view.cents.subscribe();
  expect((await answers.next()).value).toBe(0);
  const aborted = (reason: string) => ({ name: "CallAborted", reason });
  await expect(bank.loop(undefined, patient)).rejects.toMatchObject({
    ...aborted("time"),
    message: expect.stringContaining("1000 ms"),
  });
  await expect(bank.recurse(undefined, patient)).rejects.toMatchObject(aborted("stack"));
  await expect(bank.exit(undefined, patient)).rejects.toMatchObject(aborted("exit"));
  expect(await bank.pay(5, patient)).toBe(5);
  expect((await answers.next()).value).toBe(5);
  await nodes[((await cluster.status()).leader || 1) - 1]?.close();
  expect(await bank.pay(5, patient)).toBe(10);
  expect((await answers.next()).value).toBe(10);
});

test("a machine fills the quota for all, and deletes and its removal make room again; jobs have the limit of rows", async () => {
  const world = await newCluster("multi", 1);
  const quota = { "quota-bytes": String(2 ** 20), "row-limit-bytes": String(2 ** 21) };
  const [node] = await world.start({ machines, ...quota });
  await using cluster = await world.connect();
  const bank = cluster.clientOf(account);
  const store = cluster.client();
  const queue = cluster.queue<string>("mails");
  const learner = async () => (await cluster.status()).roles.find(({ role }) => role === "learner")?.report?.status;
  await expect.poll(learner, soon).toMatchObject({ quotaBytes: 2 ** 20 });
  const text = "x".repeat(100_000);
  const fill = async (add: () => Promise<unknown>, refusal: object): Promise<void> => {
    const addMany = async (): Promise<void> => {
      for (let count = 0; count < 11; count++) await add();
    };
    await expect(addMany()).rejects.toMatchObject(refusal);
    await expect(store.put("key", text + text, patient)).rejects.toMatchObject({ reason: "noSpace" });
    expect(await learner()).toMatchObject({ isStoreFull: true });
    expect((await learner())?.["storeBytes"]).toBeGreaterThan(0.8 * 2 ** 20);
  };
  const hasRoom = () => expect.poll(learner, soon).toMatchObject({ isStoreFull: false });

  await fill(() => bank.note(text, patient), { name: "QuotaExceeded" });
  await bank.forget(undefined, patient);
  await hasRoom();
  const addJobs = async (): Promise<void> => {
    for (let count = 0; count < 11; count++) await queue.add(text, patient);
  };
  await addJobs();
  await expect(addJobs()).rejects.toMatchObject({ name: "QueueFull" });
  expect(await learner()).toMatchObject({ isStoreFull: false });
  const worker = queue.work(() => undefined);
  await expect.poll(() => queue.counts(patient), soon).toMatchObject({ waiting: 0, active: 0 });
  await worker.close();
  await queue.add(text, patient);
  await fill(() => bank.note(text, patient), { name: "QuotaExceeded" });

  await node?.close();
  await world.start(quota);
  await expect(store.put("key", text + text, patient)).rejects.toMatchObject({ reason: "noSpace" });
  await using writer = await world.connect("write");
  await expect(writer.removeMachine("account")).rejects.toThrow(NotPermitted);
  expect(await cluster.removeMachine("account", patient)).toBe(true);
  await store.put("key", text + text, patient);
});
