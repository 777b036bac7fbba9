/**
 * Opens the data folders that earlier releases have written, by the number of their format.
 */
import { jsonCodec } from "@synod/client";
import { internalsOf } from "@synod/client/internal";
import { schedules } from "@synod/jobs/internal";
import { encodeAccounts, readAccounts } from "@synod/store/internal";
import { cpSync } from "node:fs";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { Cluster } from "../src/index.ts";
import { account } from "./auctions.ts";
import { editedSeats } from "./edited-seats.ts";
import { newFolder } from "./folders.ts";
import { patient } from "./load.ts";
import { seats, SoldOut } from "./released-machines.ts";
import { dayMs, defineChats, defineOrders, notes } from "./released-tables.ts";
import { importers, seatsWithReport } from "./reported-imports.ts";

const released = join(import.meta.dirname, "released");

/**
 * It was written with small log files and snapshots: sixty keys, ten appends, node 4 in place of
 * node 1, a deletion, two more keys, and kill -9 after the last acknowledgement.
 */
test("a folder of format 3 opens with all acknowledged writes and its members", async () => {
  const data = newFolder();
  cpSync(join(released, "format-3"), data, { recursive: true });
  await using cluster = await Cluster.start({ data, placement: "node" });
  const client = cluster.client();
  for (let i = 0; i < 60; i++) {
    expect(await client.get(`key ${i}`, patient)).toBe(i === 7 ? undefined : `value ${i} ${"x".repeat(i)}`);
  }
  expect(await client.get("log", patient)).toBe("0;1;2;3;4;5;6;7;8;9;");
  expect(await client.get("ключ", patient)).toBe("値🗝️");
  expect(await client.get("last", patient)).toBe("acknowledged");
  expect(await client.count("", patient)).toBe(62);
  expect(new Set((await cluster.status()).roles.map(({ node }) => node))).toEqual(new Set([2, 3, 4]));
  await client.put("last", "of this release", patient);
  const all = { key: new Uint8Array(1), end: new Uint8Array(1) };
  const { revision, count, records } = await client.range(all, patient);
  // Earlier programs have stored slots as revisions, so the keys get a higher one.
  const revisions = new Set(records.map(({ modRevision }) => modRevision));
  expect({ count, revisions }).toEqual({ count: 62, revisions: new Set([revision - 1, revision]) });
  expect(revision).toBeGreaterThan(70);
});

test("a queue begins beside a store of format 3", async () => {
  const data = newFolder();
  cpSync(join(released, "format-3"), data, { recursive: true });
  await using cluster = await Cluster.start({ data, placement: "cluster" });
  expect(await cluster.queue("mails").add("first", patient)).toMatchObject({ isDuplicate: false });
  expect(await cluster.client().get("last", patient)).toBe("acknowledged");
});

/** One key before the revisions, a lease with a key, the user root, twenty puts of a counter, a deletion, and kill -9. */
test("format 3 with revisions, leases and accounts opens whole, and becomes the current store", async () => {
  const data = newFolder();
  cpSync(join(released, "format-3-with-revisions"), data, { recursive: true });
  const key = (name: string) => ({ key: new TextEncoder().encode(name) });
  for (const _start of ["first", "after the switch"]) {
    await using cluster = await Cluster.start({ data, placement: "cluster" });
    const client = cluster.client();
    const internals = internalsOf(client);
    expect(await internals?.status(patient)).toMatchObject({ isCurrent: true });
    const [counter] = (await client.range(key("counter"), patient)).records;
    expect(counter).toMatchObject({ createRevision: 9, modRevision: 28, version: 20 });
    expect(await client.range(key("before"), patient)).toMatchObject({ count: 0, revision: 31 });
    // The history from before the switch has the hashes of passwords.
    await expect(client.range({ ...key(""), revision: 30 }, patient)).rejects.toMatchObject({ reason: "compacted" });
    for await (const { changes } of client.changes({ ...key(""), from: 31, previous: true })) {
      expect(new TextDecoder().decode(changes[0]?.previous?.value)).toMatch(/no longer kept/);
      break;
    }
    expect(await client.lease(1n, { keys: true, ...patient })).toMatchObject({
      ttlSeconds: 3600,
      keys: [key("leased").key],
    });
    const accounts = JSON.parse(new TextDecoder().decode((await accountsOf(client))?.bytes));
    expect(accounts).toMatchObject({ isEnabled: true, users: { root: { roles: ["root"] } } });
  }
});

/** One node: accounts, a key of 2,000 bytes, twenty puts of a counter, and kill -9. */
test("format 4 opens whole", async () => {
  const data = newFolder();
  cpSync(join(released, "format-4"), data, { recursive: true });
  await using cluster = await Cluster.start({ data, nodes: 1, placement: "node" });
  const client = cluster.client();
  const { records } = await client.range({ key: new Uint8Array(1), end: new Uint8Array(1) }, patient);
  expect(records.map(({ key, modRevision }) => [key.length, modRevision])).toEqual([
    [7, 22],
    [2000, 2],
  ]);
  expect(await accountsOf(client)).toMatchObject({ bytes: new TextEncoder().encode("accounts") });
});

/** One node: a key, two jobs, a schedule, forty payments, a snapshot, a comparison, a job, a payment, and kill -9. */
test("format 4 with machines opens whole", async () => {
  const data = newFolder();
  cpSync(join(released, "format-4-with-machines"), data, { recursive: true });
  const notices: string[] = [];
  const onNotice = (notice: string): void => void notices.push(notice);
  await using cluster = await Cluster.start({ data, nodes: 1, placement: "node", machines: [account], onNotice });
  expect(await cluster.client().get("key", patient)).toBe("value");
  expect(await cluster.clientOf(account).balance(undefined, patient)).toBe(42);
  expect(await cluster.clientOf(schedules).status("yearly", patient)).toBeDefined();
  const mails = cluster.queue<string>("mails");
  const { waiting, delayed } = await mails.counts(patient);
  expect(waiting + delayed).toBe(3);
  const done: string[] = [];
  await using _worker = mails.work(({ data: mail }) => done.push(mail));
  await expect.poll(() => done.slice(0, 2)).toEqual(["waiting", "last"]);
  expect(notices).toEqual([]);
});

/**
 * One node: a key with a long `ttlMs`, a released lock, a held one, sixty puts, a snapshot, a held place of a semaphore, a key with
 * a `ttlMs` of a second, and kill -9. In format 4, locks were keys and each `ttlMs` a lease.
 */
test.each(["format-4-with-locks", "format-5"])("%s opens whole, its keys expire and its tokens grow", async (name) => {
  const data = newFolder();
  cpSync(join(released, name), data, { recursive: true });
  await using cluster = await Cluster.start({ data, nodes: 1, placement: "node" });
  const client = cluster.client();
  const tokens: number[] = JSON.parse((await client.get("tokens", patient)) ?? "");
  const locks = await Promise.all([client.lock("free"), client.lock("held"), client.semaphore("uploads", { size: 1 })]);
  for (const { token } of locks) expect(token).toBeGreaterThan(Math.max(...tokens));
  await expect(client.put("a", "1", { lock: { key: "held", token: tokens[1] ?? 0 } })).rejects.toThrow("is lost");
  await client.put("sessions/eve", "token", { ttlMs: 1, ...patient });
  await expect.poll(async () => (await client.keys("sessions/", patient)).keys).toEqual(["sessions/ada"]);
  expect(Number(await client.get("counter", patient))).toBe(59);
});

function accountsOf(client: object) {
  return internalsOf(client).connection.session.query(
    (query) => encodeAccounts(query, undefined),
    readAccounts,
    patient,
  );
}

/** Three nodes: `seatsV1` with timers that have run, were cancelled and wait, jobs in four stages, a schedule, comparisons, and kill -9. */
test("machines of 80e01a96 need their code once, and then open whole without it", async () => {
  const data = newFolder();
  cpSync(join(released, "format-4-with-timers"), data, { recursive: true });
  const notices: string[] = [];
  const options = { data, placement: "cluster", onNotice: (notice: string) => void notices.push(notice) } as const;
  await expect(Cluster.start(options)).rejects.toThrow("the log of an earlier release has commands for its version 1");
  notices.length = 0;
  {
    await using cluster = await Cluster.start({ ...options, machines: [seats] });
    const client = cluster.clientOf(seats);
    const mails = cluster.queue("mails");
    await expect.poll(() => client.expired(undefined, patient)).toEqual(["gone", "soon"]);
    await expect(client.hold({ seat: "last", ms: 1 }, patient)).rejects.toBeInstanceOf(SoldOut);
    expect(await client.heldAtUpgrade(undefined, patient)).toBeGreaterThanOrEqual(3);
    // The numbers of timers go on.
    expect(await client.hold({ seat: "new", ms: 1e9 }, patient)).toBe(6);
    await expect.poll(() => mails.counts(patient)).toEqual({ waiting: 2, delayed: 1, active: 0, dead: 1 });
    expect(await cluster.clientOf(schedules).status("yearly", patient)).toMatchObject({ stage: "planned" });
    const learners = async () => (await cluster.status()).roles.filter(({ role }) => role === "learner");
    await expect.poll(async () => (await learners()).every(({ report }) => report?.status["snapshotSlot"])).toBe(true);
    for (const node of [1, 2, 3]) await cluster.kill(node);
  }
  await using cluster = await Cluster.start(options);
  expect(await cluster.client().get("key", patient)).toBe("value");
  expect(await cluster.queue("mails").counts(patient)).toMatchObject({ waiting: 2 });
  expect(notices).toEqual([]);
});

test("the replicas' thread imports the machines only at the first start, even if the cluster closes at once", async () => {
  const data = newFolder();
  cpSync(join(released, "format-4-with-timers"), data, { recursive: true });
  const channel = new BroadcastChannel(importers);
  onTestFinished(() => channel.close());
  const threads: unknown[] = [];
  channel.addEventListener("message", (message) => threads.push(Object(message).data));
  for (const isImported of [true, false]) {
    const cluster = await Cluster.start({ data, placement: "cluster", machines: [seatsWithReport] });
    const learner = (await cluster.status()).roles.find(({ role }) => role === "learner");
    await cluster.close();
    expect(threads.includes(learner?.report?.thread)).toBe(isImported);
  }
});

test("code that was edited together with the upgrade is refused, and does not change the past", async () => {
  const data = newFolder();
  cpSync(join(released, "format-4-with-timers"), data, { recursive: true });
  const options = { data, placement: "cluster", onNotice: () => undefined } as const;
  await expect(Cluster.start({ ...options, machines: [editedSeats] })).rejects.toThrow("replicas run was changed");
  await using cluster = await Cluster.start({ ...options, machines: [seats] });
  expect(await cluster.clientOf(seats).expired(undefined, patient)).toContain("gone");
});

/** One node of 5ad77a58: 40 added, a snapshot as text, 2 added, a comparison, and kill -9. */
test("a jsonMachine opens whole, and agrees with the checksum in its log", async () => {
  const data = newFolder();
  cpSync(join(released, "format-5-with-json-machine"), data, { recursive: true });
  const machine = { url: new URL("./machines.ts", import.meta.url).href, factory: "newCounter" };
  const notices: string[] = [];
  for (const sum of [43, 44]) {
    const onNotice = (notice: string): void => void notices.push(notice);
    await using cluster = await Cluster.start({ data, nodes: 1, placement: "node", machine, onNotice });
    expect(await cluster.machineClient(jsonCodec()).command(1, patient)).toBe(sum);
  }
  expect(notices).toEqual([]);
});

/**
 * One node in the year 3000: 30 notes of 2,000 characters, puts until a snapshot, 20 short ones, note 1 removed, jobs, runs, two schedules and a
 * timer, a commit of the rows, 5 more notes, and kill -9.
 */
test("format 6 opens whole with its file of rows", async () => {
  const data = newFolder();
  cpSync(join(released, "format-6"), data, { recursive: true });
  const notices: string[] = [];
  const onNotice = (notice: string): void => void notices.push(notice);
  await using cluster = await Cluster.start({ data, nodes: 1, placement: "node", machines: [notes], onNotice });
  const client = cluster.clientOf(notes);
  const counts = ["snapshot", "file", "log"].map((folder) => client.count(folder, patient));
  expect(await Promise.all(counts)).toEqual([29, 20, 5]);
  expect(await client.note(2)).toEqual({ id: 2, folder: "snapshot", text: "2".padEnd(2000, ".") });
  expect(await client.added()).toBe(55);
  const machines = await cluster.inspect().machines();
  expect(machines.find(({ name }) => name === "notes")).toMatchObject({ timers: 1 });
  const { summaries } = await cluster.clientOf(schedules).summaries("");
  expect(summaries.map(({ name, workflow }) => `${name} ${workflow}`)).toEqual(["billing order", "report undefined"]);

  const mails = cluster.queue<string>("mails");
  expect(await mails.counts()).toEqual({ waiting: 2, delayed: 1, active: 0, dead: 1 });
  expect(await mails.add("again", { id: "completed" })).toMatchObject({ isDuplicate: true });
  const done: string[] = [];
  await using _worker = mails.work(({ data: mail }) => done.push(mail));
  await expect.poll(() => done).toEqual(["first", "second"]);

  const { orders, parcels } = defineOrders(cluster, () => "now");
  expect(await orders.result("completed")).toEqual([1100, "then", undefined]);
  const [{ startedAt = 0, until = 0 } = {}] = (await orders.get("sleep"))?.waitsFor ?? [];
  expect(until - startedAt).toBe(dayMs);
  expect([await orders.retry("failed"), await parcels.signal("parcel", "delivered", "home")]).toEqual([true, true]);
  expect(await orders.result("failed")).toEqual([1100, "now", undefined]);
  expect(await orders.result("child")).toEqual([1100, "now", "home"]);

  // The second chat begins after the first, which has used up the rate by then.
  const chats = defineChats(cluster);
  for (const id of ["bob", "ada"]) await chats.signal(id, "message", "bye");
  expect(await Array.fromAsync(chats.events("ada"), ({ value }) => value)).toEqual(["one", "two", "bye"]);
  await expect.poll(() => chats.get("bob")).toMatchObject({ waitsFor: [{ limit: { kind: "rate", key: "model" } }] });
  expect(await Array.fromAsync(chats.list({ tags: { tenant: "acme" } }), ({ id }) => id)).toEqual(["ada", "bob"]);
  expect(notices).toEqual([]);
});
