import { connect, KeyValueClient } from "@synod/client";
import { loadClientConfig } from "@synod/node/internal/client";
import * as Effect from "effect/Effect";
import { existsSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, onTestFinished, test, vi } from "vitest";
import { beginCluster } from "./one-node-cluster.ts";
import { newFolder, type Ended } from "./program.ts";
import { runHere } from "./run-here.ts";

interface Setting {
  readonly client: KeyValueClient;
  readonly planFile: string;
  readonly synod: (...words: readonly string[]) => Promise<Ended>;
  /** The present revision. */
  readonly now: () => Promise<string>;
}

const largest = 1536 * 1024;
const valueOf = ({ stdout }: Ended) => JSON.parse(stdout).value;

async function contents(client: KeyValueClient, prefix: string): Promise<readonly string[]> {
  const { records } = await client.range({ prefix });
  const text = (bytes: Uint8Array): string => Buffer.from(bytes).toString("latin1");
  return records.map(({ key, value, lease }) => `${text(key)}=${text(value)}${lease === 0n ? "" : ` lease ${lease}`}`);
}

// Starting a node costs more than all checks, so they share one.
test("synod history and synod restore-prefix", { timeout: 240_000 }, async () => {
  const dir = newFolder();
  const place = await beginCluster(dir);
  const cluster = await connect(await Effect.runPromise(loadClientConfig({ file: place[1], flags: {} })));
  onTestFinished(() => cluster.close());
  const client = cluster.client();
  const planFile = join(dir, "restore.plan");
  const synod = (...words: readonly string[]): Promise<Ended> =>
    runHere([...words, ...(words[0] === "history" ? [] : ["--plan-file", planFile]), ...place]);
  const setting = { client, planFile, synod, now: async () => String((await client.revision()) - 1) };
  for (const check of [
    showsHistory,
    asksFirst,
    keepsLaterWrites,
    noticesRaces,
    noticesRaceForLongKey,
    leavesLocks,
    takesAnyKey,
    continues,
    refuses,
  ]) {
    await check(setting);
  }
});

async function showsHistory({ client, synod, now }: Setting): Promise<void> {
  const history = async (...more: readonly string[]) => valueOf(await synod("history", "h/a", "--json", ...more));
  const timed = () =>
    vi.waitUntil(async () => (await history()).changes.at(-1)?.time, { timeout: 30_000, interval: 200 });
  await client.put("h/old", "kept");
  const beforeMs = Date.now();
  await client.put("h/a", "one\n\x1b");
  const first = Number(await now());
  const firstTime = await timed();
  expect(Date.parse(firstTime)).toBeGreaterThanOrEqual(beforeMs);
  await client.put("h/a", Uint8Array.of(0xff));
  await client.delete("h/a");
  await timed();
  expect(await history()).toMatchObject({
    begin: { revision: 1 },
    before: null,
    changes: [
      { revision: first, time: firstTime, value: "one\n\x1b" },
      { revision: first + 1, value: { base64: "/w==" } },
      { revision: first + 2, value: null },
    ],
  });
  expect(await history("--limit", "1")).toMatchObject({ omitted: 2, changes: [{ revision: first + 2 }] });
  const [, line = ""] = (await synod("history", "h/a")).stdout.split("\n");
  expect(line).toMatch(/^\d{4}-.* revision \d+ +put one\\x0a\\x1b$/);

  // The time that the history prints for a change leads to the state with that change.
  expect(await synod("restore-prefix", "h/", "--time", line.split("  ")[0] ?? "", "--yes")).toMatchObject({ code: 0 });
  expect(await contents(client, "h/")).toEqual(["h/a=one\n\x1b", "h/old=kept"]);

  const long = "long".repeat(100);
  await client.put("h/long", long);
  const longAt = await now();
  await client.put("h/long", "short");
  expect((await synod("history", "h/long")).stdout).toContain("--revision N prints one whole");
  expect((await synod("history", "h/long", "--revision", longAt)).stdout.trim()).toBe(long);
  expect(await synod("history", "h/a", "--revision", longAt)).toMatchObject({ code: 1 });

  await client.compact(first + 2);
  expect(await history("--revision", String(first + 1))).toEqual({ value: { base64: "/w==" } });
  expect(await history()).toMatchObject({ begin: { revision: first + 2 }, before: { revision: first + 1 } });
  expect((await synod("history", "h/old")).stdout).toMatch(/\nbefore the history .* put kept\nthe key has not changed/);
  expect((await synod("history", "h/none")).stdout).toContain("the key has not existed since then");
  for (const point of [`--revision=${first}`, `--time=${firstTime}`, "--time=2001-01-01"]) {
    const { stderr } = await synod("restore-prefix", "h/", point, "--yes");
    expect(stderr).toMatch(`the oldest revision is ${first + 2}, and the oldest time`);
  }
}

async function asksFirst({ client, synod, now }: Setting): Promise<void> {
  await Promise.all(["p", "p/changed", "p/deleted", "p/same", "p0"].map((key) => client.put(key, "old")));
  const restore = ["restore-prefix", "p/", "--revision", await now()];
  await Promise.all(["p", "p/changed", "p/new", "p0"].map((key) => client.put(key, "new")));
  await client.delete("p/deleted");
  const damaged = await now();
  const plan = "create 1 key:\n  p/deleted\noverwrite 1 key:\n  p/changed\ndelete 1 key:\n  p/new\nunchanged: 1 key";
  expect(await synod(...restore, "--dry-run", "--yes")).toMatchObject({ code: 0, stdout: expect.stringMatching(plan) });
  expect(await synod(...restore)).toMatchObject({ code: 1, stdout: expect.stringMatching(plan) });
  expect(await now()).toBe(damaged);
  expect(await synod(...restore, "--only-missing", "--yes")).toMatchObject({ code: 0 });
  expect(await contents(client, "p/")).toEqual(["p/changed=new", "p/deleted=old", "p/new=new", "p/same=old"]);
  expect(await synod(...restore, "--yes")).toMatchObject({ code: 0 });
  expect(await contents(client, "p")).toEqual(["p=new", "p/changed=old", "p/deleted=old", "p/same=old", "p0=new"]);
  expect((await synod(...restore)).stdout).toContain("there is nothing to restore");
}

async function keepsLaterWrites({ client, synod, now }: Setting): Promise<void> {
  const long = `w/${"l".repeat(2000)}`;
  const keys = ["w/again", "w/back", "w/changed", "w/gone", long];
  await Promise.all(keys.map((key) => client.put(key, "old")));
  const restore = ["restore-prefix", "w/", "--revision", await now(), "--json"];
  await client.deletePrefix("w/");
  await client.put("w/new", "first");
  const { plannedAt } = valueOf(await synod(...restore, "--dry-run")).plan;
  await Promise.all(["w/changed", "w/gone", long, "w/new", "w/later"].map((key) => client.put(key, "later")));
  await client.delete("w/gone");
  await client.put("w/again", "old");
  const ended = await synod(...restore, "--planned-at", String(plannedAt), "--yes");
  expect(ended.code).toBe(1);
  const skipped = ["w/new", "w/changed", "w/gone", long].map((key) => ({ key, reason: "writtenSince" }));
  expect(valueOf(ended).outcome).toEqual({ restored: 2, skipped, undeleted: [], sawAllChanges: true });
  const expected = ["w/again=old", "w/back=old", "w/changed=later", "w/later=later", `${long}=later`, "w/new=later"];
  expect(await contents(client, "w/")).toEqual(expected);

  const earlier = await now();
  await client.put("w/new", "last");
  await client.compact(Number(earlier));
  const outdated = await synod(
    "restore-prefix",
    "w/",
    "--revision",
    earlier,
    "--planned-at",
    String(plannedAt),
    "--yes",
  );
  expect(outdated).toMatchObject({ code: 1, stderr: expect.stringContaining("again, without --planned-at") });
}

/** Other clients act between the restore's last look at the cluster and its write. */
async function noticesRaces({ client, synod, now }: Setting): Promise<void> {
  const lease = await client.grantLease({ ttlSeconds: 600 });
  await Promise.all(["r/deleted", "r/plain", "r/written"].map((key) => client.put(key, "old")));
  await client.put("r/leased", "old", { lease });
  const revision = await now();
  await client.deletePrefix("r/");
  const spy = vi.spyOn(KeyValueClient.prototype, "transact").mockImplementation(async (...asked) => {
    spy.mockRestore();
    await Promise.all([
      client.put("r/written", "later"),
      client.put("r/deleted", "later"),
      client.revokeLease(lease.id),
    ]);
    await client.delete("r/deleted");
    return client.transact(...asked);
  });
  const ended = await synod("restore-prefix", "r/", "--revision", revision, "--yes", "--json");
  expect(ended.code).toBe(1);
  expect(valueOf(ended).outcome).toMatchObject({
    skipped: [
      { key: "r/leased", reason: "leaseEnded" },
      { key: "r/written", reason: "writtenSince" },
    ],
    undeleted: ["r/deleted"],
  });
  expect(await contents(client, "r/")).toEqual(["r/deleted=old", "r/plain=old", "r/written=later"]);
}

/** The store cannot compare a long key itself. */
async function noticesRaceForLongKey({ client, synod, now }: Setting): Promise<void> {
  const key = `k/${"l".repeat(2000)}`;
  await client.put(key, "old");
  const revision = await now();
  await client.delete(key);
  const spy = vi.spyOn(KeyValueClient.prototype, "transact").mockImplementation(async (...asked) => {
    spy.mockRestore();
    await client.put(key, "later");
    return client.transact(...asked);
  });
  const { outcome } = valueOf(await synod("restore-prefix", "k/", "--revision", revision, "--yes", "--json"));
  expect([outcome.skipped, await client.get(key)]).toEqual([[{ key, reason: "writtenSince" }], "later"]);
}

async function leavesLocks({ client, synod, now }: Setting): Promise<void> {
  const [alive, ended] = await Promise.all([600, 601].map((ttlSeconds) => client.grantLease({ ttlSeconds })));
  await client.put("l/alive", "a", { lease: alive });
  await client.put("l/ended", "e", { lease: ended });
  await client.put("l/token", "t", { ttlMs: 600_000 });
  const [{ lease: deadline } = expect.unreachable()] = (await client.range({ key: "l/token" })).records;
  const former = await client.lock("l/lock", { ttlMs: 600_000, holder: "a" });
  const entry = await client.register("l/service", "here", { ttlMs: 600_000 });
  const revision = await now();
  await Promise.all([former.release(), entry.release(), client.delete("l/alive"), client.revokeLease(ended?.id ?? 0n)]);
  await client.delete("l/token");
  await using holder = await client.lock("l/lock", { ttlMs: 600_000 });
  const { plan } = valueOf(await synod("restore-prefix", "l/", "--revision", revision, "--yes", "--json"));
  expect(plan.skipped).toEqual([
    { key: expect.stringMatching("l/service/"), reason: "lock" },
    { key: "l/ended", reason: "leaseEnded" },
  ]);
  expect(await contents(client, "l/alive")).toEqual([`l/alive=a lease ${alive?.id}`]);
  expect(await contents(client, "l/token")).toEqual([`l/token=t lease ${deadline}`]);
  await client.put("fenced", "yes", { lock: holder });
}

async function takesAnyKey({ client, synod, now }: Setting): Promise<void> {
  const keyOf = (length: number, last: number): Uint8Array => new Uint8Array(length).fill(0xff).fill(last, -1);
  const records = [
    [keyOf(3, 0), new Uint8Array(0)],
    [keyOf(3, 0xff), new Uint8Array(largest).fill(1)],
    [keyOf(128 * 1024, 1), new Uint8Array(largest).fill(2)],
    [keyOf(largest, 2), Uint8Array.of(3)],
    [keyOf(largest, 3), Uint8Array.of(4)],
  ] as const;
  for (const [key, value] of records) await client.put(key, value);
  const revision = await now();
  await client.transact({ success: [{ kind: "delete", prefix: Uint8Array.of(0xff) }] });
  await client.put(keyOf(largest, 3), "other");
  await client.put(keyOf(largest, 4), "new");
  expect(await synod("restore-prefix", "/w==", "--base64", "--revision", revision, "--yes")).toMatchObject({ code: 0 });
  const restored = (await client.range({ prefix: Uint8Array.of(0xff) })).records;
  const sorted = records.toSorted(([one], [other]) => Buffer.compare(one, other));
  expect(restored.map(({ value }) => value.length)).toEqual(sorted.map(([, value]) => value.length));
  expect(Buffer.concat(restored.flatMap(({ key, value }) => [key, value])).equals(Buffer.concat(sorted.flat()))).toBe(
    true,
  );
}

async function continues({ client, synod, now, planFile }: Setting): Promise<void> {
  const keys = Array.from({ length: 3000 }, (_, index) => `c/${String(index).padStart(4, "0")}`);
  await Promise.all(keys.map((key) => client.put(key, key, { deadlineMs: 60_000 })));
  const restore = ["restore-prefix", "c/", "--revision", await now(), "--yes"];
  await client.transact({ success: [{ kind: "delete", prefix: "c/" }] });
  // The second transaction takes effect, but its answer is lost.
  const { transact } = KeyValueClient.prototype;
  const spy = vi.spyOn(KeyValueClient.prototype, "transact").mockImplementation(async (...asked) => {
    const reply = await transact.apply(client, asked);
    if (spy.mock.calls.length === 2) throw new Error("no answer");
    return reply;
  });
  const interrupted = await synod(...restore);
  spy.mockRestore();
  expect(interrupted).toMatchObject({ code: 1, stderr: expect.stringContaining("no answer; to continue, run") });
  expect(await client.count("c/")).toBe(2000);
  await client.put("c/2999", "later");
  await client.compact(Number(await now()));

  const other = await synod("restore-prefix", "c/", "--revision", await now(), "--yes");
  expect(other.stderr).toContain("another restore of this prefix was interrupted");
  const elsewhere = await synod(...restore, "--from", "another-backup");
  expect(elsewhere.stderr).toContain("another restore of this prefix was interrupted");
  expect((await synod(...restore, "--only-missing")).stderr).toContain(
    "another restore of this prefix was interrupted",
  );
  expect((await synod(...restore.with(1, "d/"))).stderr).toContain("is for another cluster or prefix");
  const saved = readFileSync(planFile, "utf8");
  for (const damaged of [saved.slice(0, -100), saved.replace('",0]', '",1]'), ""]) {
    writeFileSync(planFile, damaged);
    expect((await synod(...restore)).stderr).toContain(`${planFile} cannot be read as the plan of a restore`);
  }
  writeFileSync(planFile, saved);
  const { stdout } = await synod(...restore);
  expect(stdout).toContain("restored 2999 keys\nskipped 1 key that another client wrote after the plan:\n  c/2999");
  expect(stdout).toContain("some changes after the plan were compacted");
  expect(await contents(client, "c/")).toEqual(keys.map((key) => `${key}=${key === "c/2999" ? "later" : key}`));
  expect(existsSync(planFile)).toBe(false);
}

async function refuses({ synod }: Setting): Promise<void> {
  const refusals = [
    [["", "--revision", "1"], "an empty one would restore every key"],
    [["p/"], "expected either --time or --revision"],
    [["p/", "--revision", "1", "--time", "1s ago"], "expected either --time or --revision"],
    [["p/", "--revision", "99999999"], "the revision does not exist yet"],
    [["p/", "--revision", "1", "--backup-key-file", "key"], "--backup-key-file needs --from"],
    [["p/", "--revision", "1", "--from", newFolder()], "contains no continuous backup"],
    [["a b!", "--base64", "--revision", "1"], "is not base64"],
  ] as const;
  for (const [words, why] of refusals) {
    const { code, stdout } = await synod("restore-prefix", ...words, "--json");
    expect({ code, ...JSON.parse(stdout) }).toEqual({ code: 1, ok: false, error: expect.stringContaining(why) });
  }
}
