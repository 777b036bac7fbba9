/** Three processes that serve clients of etcd, far apart or with some of them down. */
import { freePorts } from "@synod/transports/network";
import { join } from "node:path";
import { expect, test, vi } from "vitest";
import { newFolder, Program } from "./program.ts";
import { runHere } from "./run-here.ts";
import { type Answer, Member, newCluster } from "./etcd-processes.ts";

test("over slow connections, neither values of 1 MB nor those of a thousand callers are sent again and again", async () => {
  // The relay pauses after each piece of about 64 KiB, so 1 MB takes longer than the election timeout.
  const start = await newCluster(60);
  const members = await Promise.all([start(1), start(2), start(3)]);
  const sentBytes = async (): Promise<number> =>
    (await Promise.all(members.map((member) => member.bytesToNodes()))).reduce((sum, bytes) => sum + bytes);
  const large = Buffer.alloc(1_000_000).toString("base64");
  for (const member of members) {
    await expect.poll(() => member.post("kv/put", { key: "YQ==" })).toHaveProperty("header");
    expect(await member.post("kv/put", { key: "bA==", value: large })).toHaveProperty("header");
  }
  // Each of the three values goes to two nodes.
  expect(await sentBytes()).toBeLessThan(2 * 6_000_000);

  const value = Buffer.alloc(2000).toString("base64");
  const writeTwice = async (member: Member): Promise<Answer[]> => [
    await member.post("kv/put", { key: "bA==", value }),
    await member.post("kv/put", { key: "bA==", value }),
  ];
  // On a busy machine, the relays may stand still until an election. A new leader must get values again, so that round does not count.
  const round = async () => {
    // A node that reads has received the earlier values.
    for (const member of members)
      await expect.poll(() => member.post("kv/range", { key: "YQ==" })).toHaveProperty("header");
    const [before, elections] = await Promise.all([sentBytes(), members[0].elections()]);
    const answers = await Promise.all(
      members.flatMap((member) => Array.from({ length: 334 }, () => writeTwice(member))),
    );
    const sizeBytes = (await sentBytes()) - before;
    return (await members[0].elections()) === elections && { answers: answers.flat(), sizeBytes };
  };
  const { answers, sizeBytes } = await vi.waitUntil(round, 160_000);
  expect(answers.filter((answer) => !("header" in answer))).toEqual([]);
  // Each of the 4 MB goes to two nodes, and two thirds of them to the leader first.
  expect(sizeBytes).toBeLessThan(1.5 * (8_000_000 + 2_700_000));
});

test("one stream keeps 10,000 leases of 10 s alive for a user, with nodes 5 ms apart", async () => {
  const start = await newCluster(5);
  const [member] = await Promise.all([start(1), start(2), start(3)]);
  await expect.poll(() => member.get("/readyz")).toBe(200);
  for (const name of ["root", "app"]) {
    await member.post("auth/user/add", { name, password: "secret" });
    await member.post("auth/role/add", { name });
    await member.post("auth/user/grant", { user: name, role: name });
  }
  await member.post("auth/enable");
  const { token } = await member.post("auth/authenticate", { name: "app", password: "secret" });
  const login = { authorization: String(token) };
  const renewals = member.stream("lease/keepalive", login);
  const leases: object[] = [];
  let renewedMs = performance.now();
  const isDue = (): boolean => performance.now() - renewedMs > 2500;
  const renewAll = async (): Promise<void> => {
    renewedMs = performance.now();
    renewals.send(leases);
    let alive = 0;
    for (let left = leases.length; left > 0; left--) if ((await renewals.next()).result?.["TTL"] === "10") alive += 1;
    expect(alive).toBe(leases.length);
  };
  while (leases.length < 10_000) {
    const grants = Array.from({ length: 1000 }, () => member.post("lease/grant", { TTL: 10 }, login));
    leases.push(...(await Promise.all(grants)).map(({ ID }) => ({ ID })));
    if (isDue()) await renewAll();
  }
  for (const since = performance.now(); performance.now() - since < 11_000;)
    await vi.waitUntil(isDue, 10_000).then(renewAll);
});

test("streams that require a leader outlast an election and end with the majority, and the status says so", async () => {
  const start = await newCluster(0);
  const members = await Promise.all([start(1), start(2), start(3)]);
  await expect.poll(() => members[0].get("/readyz")).toBe(200);
  const statuses = await Promise.all(members.map((member) => member.post("maintenance/status")));
  const leading = statuses.findIndex(({ header, leader }) => (header as Answer)["member_id"] === leader);
  const [leader, left, other] = [0, 1, 2].map((step) => members[(leading + step) % 3]) as [Member, Member, Member];
  const hasLeader = { "grpc-metadata-hasleader": "true" };
  const key = btoa("a");
  const watch = left.stream("watch", hasLeader);
  watch.send([{ create_request: { key } }]);
  await watch.next();

  await leader.node.signal("SIGKILL");
  await expect.poll(() => other.post("kv/put", { key })).toHaveProperty("header");
  expect(await watch.next()).toMatchObject({ result: { events: [{ kv: { key } }] } });

  await other.node.signal("SIGKILL");
  const message = "etcdserver: no leader";
  expect(await watch.next()).toMatchObject({ error: { message } });
  expect(await left.post("kv/put", { key }, hasLeader)).toMatchObject({ message });
  expect(await left.post("maintenance/status")).toMatchObject({ errors: [message], header: { revision: "2" } });

  await left.node.signal("SIGTERM");
  const restarted = await start(members.indexOf(left) + 1);
  expect(await restarted.post("maintenance/status")).toMatchObject({ errors: [message] });
  expect([await restarted.get("/livez"), await restarted.get("/readyz")]).toEqual([200, 503]);

  // Without the URL of the dead leader, `etcdctl endpoint health --cluster` would leave it out.
  await start(members.indexOf(other) + 1);
  const withUrl = { clientURLs: [expect.stringMatching(/^http:/)] };
  await expect
    .poll(() => restarted.post("cluster/member/list"))
    .toMatchObject({ members: [withUrl, withUrl, withUrl] });
});

test("a serializable read sees its node's last put, also without a majority, and a watch waits for two of the longest election timeouts", async () => {
  const start = await newCluster(0, "--election-timeout-ms", "2000");
  const [left, ...others] = await Promise.all([start(1), start(2), start(3)]);
  const key = btoa("key");
  const read = (member: Member) => member.post("kv/range", { key, serializable: true });
  const transact = async (member: Member) => {
    const answer = await member.post("kv/txn", { success: [{ request_range: { key, serializable: true } }] });
    return Object(answer).responses[0].response_range;
  };
  for (const member of [...others, left]) {
    await expect.poll(() => member.get("/readyz")).toBe(200);
    for (let count = 0; count < 30; count++) {
      const value = btoa(String(count));
      await member.post("kv/put", { key, value });
      expect(await (count % 2 === 0 ? read : transact)(member)).toMatchObject({ kvs: [{ value }] });
    }
  }
  const watch = left.stream("watch", { "grpc-metadata-hasleader": "true" });
  watch.send([{ create_request: { key: btoa("a") } }]);
  await watch.next();

  const lostAtMs = performance.now();
  await Promise.all(others.map(({ node }) => node.signal("SIGKILL")));
  expect(await read(left)).toMatchObject({ count: "1" });
  expect(await watch.next()).toMatchObject({ error: { message: "etcdserver: no leader" } });
  expect(performance.now() - lostAtMs).toBeGreaterThan(5000);
});

test("each node reads and reports every write of the others at once, also after the leader has ended", async () => {
  const start = await newCluster(0);
  let members = await Promise.all([1, 2, 3].map(start));
  for (const member of members) await expect.poll(() => member.get("/readyz")).toBe(200);
  const key = btoa("key");
  const watches = new Map(members.map((member) => [member, member.stream("watch")]));
  for (const watch of watches.values()) {
    watch.send([{ create_request: { key } }]);
    await watch.next();
  }
  const since = performance.now();
  const before = await Promise.all(members.map((member) => member.replicaReads()));
  for (let count = 0; count < 100; count++) {
    await members[0]?.post("kv/put", { key });
    for (const watch of watches.values()) await watch.next();
  }
  // The changes were pushed. A long poll would be a read for each; the server's own polls take a few in each second.
  for (const [index, member] of members.entries()) {
    const reads = (await member.replicaReads()) - (before[index] ?? 0);
    expect(reads).toBeLessThan(10 + (4 * (performance.now() - since)) / 1000);
  }
  for (let version = 101; version <= 140; version++) {
    if (version === 120) {
      const statuses = await Promise.all(members.map((member) => member.post("maintenance/status")));
      const leader = members[statuses.findIndex(({ header, leader: id }) => Object(header).member_id === id)];
      await leader?.node.signal("SIGKILL");
      members = members.filter((member) => member !== leader);
      expect(members).toHaveLength(2);
    }
    const written = { version: String(version), value: btoa(`${version}`) };
    await members[version % members.length]?.post("kv/put", { key, value: written.value });
    for (const member of members) {
      expect(await member.post("kv/range", { key })).toMatchObject({ kvs: [written] });
      expect(await watches.get(member)?.next()).toMatchObject({ result: { events: [{ kv: written }] } });
    }
  }
  // A thousand watches resume, each from another revision. Version 1 has revision 2.
  for (const member of members) {
    const resumed = member.stream("watch");
    const firstOf = (id: number): number => 1 + (id % 140);
    const ids = Array.from({ length: 500 }, (_, index) => index + 1);
    resumed.send(ids.map((id) => ({ create_request: { key, watch_id: id, start_revision: firstOf(id) + 1 } })));
    for (const waiting = new Set(ids); waiting.size > 0;) {
      const { watch_id: id, created, events } = Object((await resumed.next()).result);
      if (created === true) continue;
      const first = firstOf(Number(id));
      const versions = events.map(({ kv }: { kv: Answer }) => Number(kv["version"]));
      expect(versions).toEqual(Array.from({ length: 141 - first }, (_, index) => first + index));
      expect(waiting.delete(Number(id))).toBe(true);
    }
  }
  // Each list has several pages, which the server reads from its own replica.
  const values = [1, 2, 3, 4, 5].map((fill) => Buffer.alloc(600_000, fill));
  for (const [index, value] of values.entries()) {
    await members[0]?.post("kv/put", { key: btoa(`l${index}`), value: value.toString("base64") });
    for (const listed of await Promise.all([...members, ...members].map((member) => member.list()))) {
      expect(listed.map((each, place) => each.equals(values[place] ?? value))).toEqual(Array(index + 1).fill(true));
    }
  }
});

test("deleted keys are listed as of their revision after a node has missed them, and without a majority", async () => {
  const start = await newCluster(0);
  const [first, second] = await Promise.all([start(1), start(2)]);
  await expect.poll(() => first.get("/readyz")).toBe(200);
  const groups = Array.from({ length: 24 }, (_, group) =>
    Array.from({ length: 128 }, (_, at) => btoa(`k${10_000 + group + 24 * at}`)),
  );
  const value = btoa("v".repeat(500));
  const write = async (operationOf: (key: string) => object) => {
    for (const keys of groups)
      expect(await first.post("kv/txn", { success: keys.map(operationOf) })).toMatchObject({ succeeded: true });
  };
  await write((key) => ({ request_put: { key, value } }));
  await write((key) => ({ request_delete_range: { key } }));
  const range = { key: btoa("k"), range_end: btoa("l") };
  const earlier = { revision: 1 + groups.length, serializable: true };
  const newestFirst = groups.toReversed().flatMap((keys) => keys.map((key) => ({ key, value })));
  await first.node.signal("SIGKILL");
  const third = await start(3);
  await expect.poll(() => third.post("kv/range", range)).toEqual({ header: expect.anything() });
  await expect.poll(() => third.get("/readyz")).toBe(200);
  await second.node.signal("SIGKILL");
  const list = await third.post("kv/range", { ...range, ...earlier, sort_target: "MOD", sort_order: "DESCEND" });
  expect(list).toMatchObject({ count: "3072", kvs: newestFirst });
  const some = newestFirst.slice(0, 1000);
  const answers = await Promise.all(some.map(({ key }) => third.post("kv/range", { key, ...earlier })));
  expect(answers).toMatchObject(some.map((record) => ({ kvs: [record] })));
});

test("a new cluster is ready with two of three nodes, serves every kind of call, and lists leased keys after a restart", async () => {
  const start = await newCluster(0);
  const first = await start(1);
  expect([await first.get("/livez"), await first.get("/readyz")]).toEqual([200, 503]);
  const second = await start(2);
  await expect.poll(() => first.get("/readyz")).toBe(200);
  const key = btoa("k".repeat(2000));
  const watch = first.stream("watch");
  watch.send([{ create_request: { key } }]);
  await watch.next();
  for (const [path, body] of [
    ["lease/grant", { ID: 7, TTL: 60 }],
    ["kv/txn", { success: [{ request_put: { key, lease: 7 } }] }],
    ["lock/lock", { name: btoa("mutex"), lease: 7 }],
    ["kv/compaction", { revision: 2 }],
    ["auth/user/add", { name: "root", password: "secret" }],
    ["cluster/member/list", {}],
    ["maintenance/status", {}],
  ] as const) {
    expect(await first.post(path, body), path).toHaveProperty("header");
  }
  expect(await watch.next()).toMatchObject({ result: { events: [{ kv: { key } }] } });

  const ids = [1n, 2n ** 31n, 2n ** 32n, 7_587_869_753_155_676_423n, -5n].map(String);
  const kvs = ids.map((lease, at) => ({ key: btoa(`l${at}`), value: btoa(lease), lease }));
  for (const record of kvs) {
    await first.post("lease/grant", { ID: record.lease, TTL: 600 });
    expect(await first.post("kv/put", record)).toHaveProperty("header");
  }
  const range = { key: btoa("l"), range_end: btoa("m") };
  expect(await second.post("kv/range", range)).toMatchObject({ kvs });
  await first.node.signal("SIGKILL");
  expect(await second.post("kv/range", { ...range, serializable: true })).toMatchObject({ kvs });
  expect(await second.post("kv/range", range, { "grpc-timeout": "300m" })).toMatchObject({ code: 14 });
  const restarted = await start(1);
  await expect.poll(() => restarted.get("/readyz")).toBe(200);
  expect(await restarted.post("kv/range", range)).toMatchObject({ kvs });
  const lists = await Promise.all(Array.from({ length: 1000 }, () => restarted.list()));
  expect(lists.map((values) => values.map(String))).toEqual(Array(1000).fill(ids));
});

test.for(["up", "node"])("synod %s has a flag for the history", async (command) => {
  const folder = newFolder();
  const [port = 0, own] = await freePorts(2);
  await runHere(["init", "--dir", folder, "--host", `1=127.0.0.1:${own}`]);
  const node = ["--config", join(folder, "node1", "node.yaml"), "--observe", "127.0.0.1:0", "--etcd-tls", "plain"];
  const flags = [...(command === "up" ? ["--volatile"] : node), "--etcd-history-seconds", "1"];
  const program = new Program(command, ...flags, "--etcd", `127.0.0.1:${port}`);
  await program.noticed(/clients of etcd are served/);
  const member = new Member(program, port);
  const key = btoa("a");
  for (let count = 0; count < 3; count++) await member.post("kv/put", { key });
  const message = "etcdserver: mvcc: required revision has been compacted";
  await expect.poll(() => member.post("kv/range", { key, revision: 2 })).toMatchObject({ message });
});

test("between distant nodes, reads beside many writes see all earlier answers, also after the leader has ended", async () => {
  const start = await newCluster(5);
  const members = await Promise.all([1, 2, 3].map(start));
  for (const member of members) await expect.poll(() => member.get("/readyz")).toBe(200);
  const key = btoa("key");
  let answered = 0;
  const call = async (member: Member, path: string): Promise<void> => {
    for (let times = 0; times < 20; times++) {
      const before = answered;
      const answer = await member.post(path, { key });
      const revision = Number(Object(answer["header"]).revision);
      expect(revision, JSON.stringify(answer)).toBeGreaterThanOrEqual(before);
      answered = Math.max(answered, revision);
    }
  };
  const paths = Array.from({ length: 20 }, (_, index) => (index % 2 === 0 ? "kv/put" : "kv/range"));
  const load = () => Promise.all(members.flatMap((member) => paths.map((path) => call(member, path))));
  await load();
  const statuses = await Promise.all(members.map((member) => member.post("maintenance/status")));
  const leading = statuses.findIndex(({ header, leader }) => Object(header).member_id === leader);
  const [leader] = members.splice(leading, 1);
  await Promise.all([load(), leader?.node.signal("SIGKILL")]);
  // A new store has revision 1, and each put has run once.
  expect(answered).toBe(1 + (3 + 2) * 200);
});
