/** Starts Synod as kubeadm and Milvus start etcd, and on the data of a real etcd. */
import { freePorts } from "@synod/transports/network";
import { spawn } from "node:child_process";
import { once } from "node:events";
import { readFileSync, rmSync } from "node:fs";
import { request, type RequestOptions } from "node:https";
import { expect, onTestFinished, test, vi } from "vitest";
import { EtcdMembers, eventually, run } from "./etcd-members.ts";
import { program } from "./program.ts";

const timeout = 600_000;

/** The names in `contrib/mixin` of etcd. */
const dashboardMetrics = `
  etcd_server_has_leader etcd_server_leader_changes_seen_total etcd_server_proposals_failed_total
  etcd_server_proposals_pending etcd_server_proposals_committed_total etcd_server_proposals_applied_total
  etcd_server_quota_backend_bytes etcd_mvcc_db_total_size_in_bytes etcd_mvcc_db_total_size_in_use_in_bytes
  etcd_disk_wal_fsync_duration_seconds_bucket etcd_disk_backend_commit_duration_seconds_bucket
  etcd_network_peer_sent_failures_total etcd_network_peer_round_trip_time_seconds_bucket
  etcd_network_peer_received_bytes_total etcd_network_peer_sent_bytes_total
  etcd_network_client_grpc_received_bytes_total etcd_network_client_grpc_sent_bytes_total
  grpc_server_started_total grpc_server_handled_total grpc_server_handling_seconds_bucket process_resident_memory_bytes
`
  .trim()
  .split(/\s+/);

async function metricsAt(url: string): Promise<ReadonlyMap<string, number>> {
  const lines = (await (await fetch(`${url}/metrics`)).text()).matchAll(/^([^#\s]\S*) (\S+)$/gm);
  return new Map(Array.from(lines, ([, series = "", value]) => [series, Number(value)]));
}

/** The members of kubeadm, each with free ports of the loopback address in place of an address of its own. */
class ControlPlane {
  readonly members = new EtcdMembers();
  readonly #ports: number[];

  constructor(ports: readonly number[]) {
    this.#ports = [...ports];
  }

  urlsOf(member: number) {
    const [local, client, peer, metrics, moved] = this.#ports
      .slice(5 * (member - 1))
      .map((port) => `://127.0.0.1:${port}`);
    return {
      local: `https${local}`,
      client: `https${client}`,
      peer: `https${peer}`,
      metrics: `http${metrics}`,
      moved: `https${moved}`,
    };
  }

  /** As with kubeadm, the list of a member names only those that joined before it. */
  start(member: number, peer = this.urlsOf(member).peer, further = {}): void {
    const { local, client, metrics } = this.urlsOf(member);
    const listed = Array.from({ length: member }, (_, index) => `cp${index + 1}=${this.urlsOf(index + 1).peer}`);
    const file = (name: string): string => this.members.path(name);
    const flags = {
      ...{ name: `cp${member}`, "data-dir": file(`cp${member}`), "initial-cluster": listed.join(",") },
      ...(member > 1 && { "initial-cluster-state": "existing" }),
      ...{
        "listen-client-urls": `${local},${client}`,
        "advertise-client-urls": client,
        "listen-metrics-urls": metrics,
      },
      ...{ "listen-peer-urls": peer, "initial-advertise-peer-urls": peer },
      ...{ "cert-file": file("server.crt"), "key-file": file("server.key"), "trusted-ca-file": file("ca.crt") },
      ...{
        "peer-cert-file": file("peer.crt"),
        "peer-key-file": file("peer.key"),
        "peer-trusted-ca-file": file("ca.crt"),
      },
      ...{ "client-cert-auth": true, "peer-client-cert-auth": true, "snapshot-count": 10_000 },
      ...{ "feature-gates": "InitialCorruptCheck=true", "watch-progress-notify-interval": "5s" },
      ...further,
    };
    void this.members.start(
      `cp${member}`,
      Object.entries(flags).map(([flag, value]) => `--${flag}=${value}`),
    );
  }

  ctl(member: number, words: string): Promise<string> {
    const keys = ["--cacert=ca.crt", "--cert=apiserver.crt", "--key=apiserver.key"];
    return this.members.etcdctl(this.urlsOf(member).client, words, keys);
  }

  /** The columns are id, status, name, peer URLs, client URLs, and whether it is a learner. */
  async list(member: number): Promise<string[][]> {
    const rows = (await this.ctl(member, "member list")).trim().split("\n");
    return rows.map((row) => row.split(", ")).toSorted((one, other) => String(one[2]).localeCompare(String(other[2])));
  }

  async add(member: number, flags = ""): Promise<string> {
    const added = await this.ctl(1, `member add cp${member} --peer-urls=${this.urlsOf(member).peer}${flags}`);
    return /Member +(\w+) added/.exec(added)?.[1] ?? added;
  }

  async status(member: number): Promise<{ header: { revision: number }; isLearner?: boolean }> {
    return JSON.parse(await this.ctl(member, "endpoint status -w json"))[0].Status;
  }

  async page(member: number, path: string): Promise<number> {
    return (await fetch(`${this.urlsOf(member).metrics}${path}`)).status;
  }

  async votes(member: number, count: number): Promise<void> {
    await eventually(async () => {
      expect(await this.page(member, "/readyz")).toBe(200);
      const metrics = await metricsAt(this.urlsOf(member).metrics);
      expect([metrics.get("synod_members"), metrics.get("synod_ready")]).toEqual([count, 1]);
    }).catch((cause: unknown) => {
      const notice = this.members.logs.get(`cp${member}`)?.trim().split("\n").at(-1);
      throw new Error(`cp${member} is not one of ${count} voters; its last notice: ${notice}`, { cause });
    });
  }
}

test("kubeadm grows a cluster with a learner; members are wiped, moved, removed and lost", { timeout }, async () => {
  const plane = new ControlPlane(await freePorts(15));
  const { members } = plane;
  const first = plane.urlsOf(1);
  const second = plane.urlsOf(2);
  const third = plane.urlsOf(3);
  await members.makeCertificates("server", "peer", "apiserver");
  plane.start(1);
  await plane.votes(1, 1);
  expect([await plane.page(1, "/livez"), await plane.page(1, "/health")]).toEqual([200, 200]);
  expect((await fetch(`${first.metrics}/v3/kv/range`, { method: "POST", body: '{"key":"YQ=="}' })).status).toBe(404);
  await plane.ctl(1, "put city Vienna");
  await expect(members.etcdctl(first.local, "get city --command-timeout=2s", ["--cacert=ca.crt"])).rejects.toThrow();

  const learner = await plane.add(2, " --learner");
  expect(await plane.list(1)).toContainEqual([learner, "unstarted", "", second.peer, "", "true"]);
  await expect(plane.add(2)).rejects.toThrow("Peer URLs already exists");
  await expect(plane.add(3, " --learner")).rejects.toThrow("too many learner members in cluster");
  await expect(plane.ctl(1, `member promote ${learner}`)).rejects.toThrow("which is in sync with leader");
  plane.start(2);
  await eventually(async () =>
    expect(await plane.status(2)).toMatchObject({ header: { revision: 2 }, isLearner: true }),
  );
  await plane.ctl(1, "put river Danube");
  await eventually(async () => expect((await plane.status(2)).header.revision).toBe(3));
  expect([await plane.page(2, "/livez"), await plane.page(2, "/readyz")]).toEqual([200, 503]);
  expect((await metricsAt(first.metrics)).get("synod_members")).toBe(1);
  await eventually(() => plane.ctl(1, `member promote ${learner}`));
  await plane.votes(2, 2);
  await expect(plane.ctl(1, `member promote ${learner}`)).rejects.toThrow("can only promote a learner member");

  // Its list alone does not make it a member.
  plane.start(3);
  await eventually(() => expect(members.logs.get("cp3")).toContain("etcdctl member add"));
  const voter = await plane.add(3);
  await plane.votes(3, 3);
  const listed = await plane.list(3);
  expect(listed).toEqual([
    [expect.any(String), "started", "cp1", first.peer, first.client, "false"],
    [learner, "started", "cp2", second.peer, second.client, "false"],
    [voter, "started", "cp3", third.peer, third.client, "false"],
  ]);

  // The list of the first member names only itself, and its flags allow a new cluster.
  await members.stop("cp1");
  await eventually(async () => {
    const failures = `etcd_network_peer_sent_failures_total{To="${listed[0]?.[0]}"}`;
    expect((await metricsAt(second.metrics)).get(failures)).toBeGreaterThan(0);
  });
  await expect(plane.ctl(2, `member remove ${voter}`)).rejects.toThrow("not enough started members");
  rmSync(members.path("cp1"), { recursive: true });
  plane.start(1);
  // An operator stops the next member at the first answer, so this one must vote by then.
  const answered = await vi.waitFor(() => metricsAt(first.metrics), { timeout, interval: 20 });
  expect([answered.get("synod_members"), answered.get("synod_ready")]).toEqual([3, 1]);
  await eventually(() => expect(members.logs.get("cp1")).toContain("has replaced node 1"));
  await plane.votes(1, 3);
  expect(await plane.ctl(1, "get city --consistency=s")).toBe("city\nVienna\n");
  expect(await plane.list(1)).toEqual(listed);

  await plane.ctl(1, `member update ${learner} --peer-urls=${second.moved}`);
  await members.stop("cp2", "SIGTERM");
  plane.start(2, second.moved);
  await plane.votes(2, 3);
  await eventually(async () => {
    const names = Array.from((await metricsAt(third.metrics)).keys(), (series) => series.replace(/\{.*/, ""));
    expect(names).toEqual(expect.arrayContaining(dashboardMetrics));
  });
  // It is refused until the third member has reached the second at its new address.
  await eventually(() => plane.ctl(3, `member remove ${voter}`));
  await members.stop("cp3");
  expect(await plane.list(2)).toEqual([listed[0], [learner, "started", "cp2", second.moved, second.client, "false"]]);
  await eventually(() => plane.ctl(2, "put city Graz"));

  const refuse = async (flags: string, reason: string): Promise<void> => {
    const usual = `--data-dir=${members.path("cp2")} --listen-peer-urls=${third.peer}`;
    expect(await members.start(reason, `${usual} ${flags}`.replaceAll("https", "http").split(" "))).toBe(1);
    expect(members.logs.get(reason)).toContain(reason);
  };
  const term = async () => Number(/"raft_term":(\d+)/.exec(await plane.ctl(2, "member list -w json"))?.[1]);
  const termBefore = await term();
  await members.stop("cp2");
  const record = readFileSync(members.path("cp2/peer.json"), "utf8");
  await refuse(`--force-new-cluster --listen-client-urls=${first.client}`, "is in use");
  expect(readFileSync(members.path("cp2/peer.json"), "utf8")).toBe(record);

  await members.stop("cp1");
  const force = async (): Promise<void> => {
    await members.stop("cp2");
    plane.start(2, second.moved, { "force-new-cluster": true });
  };
  await force();
  await plane.votes(2, 1);
  expect(await plane.ctl(2, "get city")).toBe("city\nGraz\n");
  // Patroni refuses a cluster whose id is the same, but whose term is lower.
  expect(await term()).toBeGreaterThan(termBefore);
  plane.start(1);
  await eventually(() => expect(members.logs.get("cp1")).toContain("recovered without this peer"));
  await plane.ctl(2, `member add cp1 --peer-urls=${first.peer}`);
  await plane.votes(1, 2);
  // As in etcd, an operator who cleans up after a lost member must not remove a new one.
  for (const lost of [listed[0]?.[0], voter])
    await expect(plane.ctl(2, `member remove ${lost}`)).rejects.toThrow("member not found");
  // A start that is refused does not count as a start without the flag.
  await refuse(`--listen-client-urls=${third.local}`, "in use by process");
  await force();
  await plane.votes(2, 2);
  expect(members.logs.get("cp2")).toContain("--force-new-cluster is ignored");
  expect((await plane.list(2)).map(([, , name]) => name)).toEqual(["cp1", "cp2"]);

  await members.stop("cp2");
  plane.start(2, second.moved, { "enable-grpc-gateway": false });
  await plane.votes(2, 2);
  const [ca, cert, key] = ["ca.crt", "apiserver.crt", "apiserver.key"].map((name) => readFileSync(members.path(name)));
  const statusOf = async (path: string, options: RequestOptions = {}): Promise<unknown> => {
    const asking = request(second.client + path, { ca, cert, key, agent: false, ...options }).end();
    return (await once(asking, "response"))[0].resume().statusCode;
  };
  // etcd 3.7 answers the same.
  expect([await statusOf("/v3/maintenance/status", { method: "POST" }), await statusOf("/health")]).toEqual([404, 200]);
  const withCipher = (ciphers: string) => statusOf("/health", { maxVersion: "TLSv1.2", ciphers });
  expect(await withCipher("ECDHE-RSA-AES128-GCM-SHA256")).toBe(200);
  await expect(withCipher("AES128-GCM-SHA256")).rejects.toThrow("handshake failure");
  await members.stop("cp1");
  await force();
  await plane.votes(2, 1);
});

test.for([
  ["a member that is needed for the majority moves", "peer"],
  ["all members move at once", "moved"],
] as const)("%s, and no list names a new address", { timeout }, async ([, place]) => {
  const plane = new ControlPlane(await freePorts(10));
  const { members } = plane;
  const { moved } = plane.urlsOf(1);
  const { [place]: secondUrl } = plane.urlsOf(2);
  await members.makeCertificates("server", "peer", "apiserver");
  plane.start(1);
  await plane.votes(1, 1);
  await plane.add(2);
  plane.start(2);
  await plane.votes(2, 2);
  const [[first] = [], [second] = []] = await plane.list(1);
  if (place === "moved") await plane.ctl(1, `member update ${second} --peer-urls=${secondUrl}`);
  await plane.ctl(1, `member update ${first} --peer-urls=${moved}`);
  await Promise.all([members.stop("cp1"), members.stop("cp2")]);
  plane.start(1, moved);
  plane.start(2, secondUrl);
  await eventually(() => plane.ctl(2, "put city Linz"));
  expect(await plane.ctl(1, "get city")).toBe("city\nLinz\n");
});

test("a member with another token forms its own cluster at an announced address", { timeout }, async () => {
  const plane = new ControlPlane(await freePorts(10));
  const { members } = plane;
  const { peer } = plane.urlsOf(2);
  await members.makeCertificates("server", "peer", "apiserver");
  plane.start(1, undefined, { "initial-cluster-token": "old" });
  await plane.votes(1, 1);
  await plane.add(2);
  const alone = { "initial-cluster": `cp2=${peer}`, "initial-cluster-state": "new" };
  plane.start(2, peer, { ...alone, "initial-cluster-token": "new" });
  await eventually(() => plane.ctl(2, "put city Graz"));
  expect([await plane.ctl(1, "get city"), (await plane.list(2)).length]).toEqual(["", 1]);

  await members.stop("cp2");
  rmSync(members.path("cp2"), { recursive: true });
  plane.start(2, peer, { ...alone, "initial-cluster-token": "old" });
  await plane.votes(2, 2);
});

test("the settings of Milvus start one member, whose metrics count its calls", { timeout }, async () => {
  const members = new EtcdMembers();
  const [url = "", peer = "", furtherPeer = "", secure = ""] = (await freePorts(4)).map(
    (port) => `http://127.0.0.1:${port}`,
  );
  const https = secure.replace("http", "https");
  await members.makeCertificates("server");
  const variables = {
    ...{ ETCD_AUTO_COMPACTION_MODE: "revision", ETCD_AUTO_COMPACTION_RETENTION: "1000" },
    ...{ ETCD_QUOTA_BACKEND_BYTES: "4294967296", ETCD_SNAPSHOT_COUNT: "50000" },
    // Milvus has no others. It leaves the peer's port at its default, which may be in use here.
    ...{ ETCD_LISTEN_PEER_URLS: `${peer},${furtherPeer}`, ETCD_INITIAL_ADVERTISE_PEER_URLS: furtherPeer },
    ...{
      ETCD_MAX_REQUEST_BYTES: "1000",
      ETCD_WATCH_PROGRESS_NOTIFY_INTERVAL: "200ms",
      ETCD_LISTEN_CLIENT_HTTP_URLS: https,
    },
    ...{ ETCD_CERT_FILE: members.path("server.crt"), ETCD_KEY_FILE: members.path("server.key") },
  };
  const flags = [`-advertise-client-urls=${url}`, "-listen-client-urls", url, "--data-dir", members.path("data")];
  void members.start("milvus", flags, variables);
  await eventually(() => members.etcdctl(url, "endpoint health"));
  expect(members.logs.get("milvus")).toContain("ETCD_SNAPSHOT_COUNT has no meaning in Synod");
  await members.etcdctl(https, "put city Vienna", ["--cacert=ca.crt"]);
  await expect(members.etcdctl(url, `put city ${"x".repeat(1000)}`)).rejects.toThrow("request is too large");

  // The leader sets the quota through the log.
  await eventually(async () => expect((await metricsAt(url)).get("etcd_server_quota_backend_bytes")).toBe(2 ** 32));
  const metrics = await metricsAt(url);
  const put = 'grpc_method="Put",grpc_service="etcdserverpb.KV",grpc_type="unary"';
  expect(Object.fromEntries(metrics)).toMatchObject({
    ...{ etcd_server_has_leader: 1, etcd_server_is_leader: 1 },
    ...{ etcd_server_proposals_pending: 0, etcd_server_proposals_failed_total: 0 },
    [`grpc_server_started_total{${put}}`]: 2,
    [`grpc_server_handled_total{grpc_code="OK",${put}}`]: 1,
    [`grpc_server_handled_total{grpc_code="InvalidArgument",${put}}`]: 1,
    [`grpc_server_handling_seconds_count{${put}}`]: 2,
  });
  expect(metrics.get("etcd_network_client_grpc_received_bytes_total")).toBeGreaterThan(1000);
  expect(metrics.get("etcd_disk_wal_fsync_duration_seconds_count")).toBeGreaterThan(0);

  await members.stop("milvus");
  void members.start("milvus", flags, variables);
  await eventually(async () => expect(await members.etcdctl(url, "get city")).toBe("city\nVienna\n"));
});

test("on the data of etcd, it prints commands that import it", { timeout }, async () => {
  const members = new EtcdMembers();
  const [url = "", peer = ""] = (await freePorts(2)).map((port) => `http://127.0.0.1:${port}`);
  const data = members.path("etcd's data");
  const flags = [
    ...[`--data-dir=${data}`, `--listen-client-urls=${url}`, `--advertise-client-urls=${url}`],
    ...[`--listen-peer-urls=${peer}`, `--initial-advertise-peer-urls=${peer}`, `--initial-cluster=default=${peer}`],
  ];
  const etcd = spawn("etcd", flags, { stdio: "ignore" });
  onTestFinished(() => void etcd.kill("SIGKILL"));
  await eventually(() => members.etcdctl(url, "put city Graz"));
  await members.etcdctl(url, "put city Vienna");
  const read = async (): Promise<unknown> => JSON.parse(await members.etcdctl(url, "get city -w json")).kvs;
  const before = await read();
  etcd.kill("SIGTERM");
  await once(etcd, "exit");
  const database = readFileSync(`${data}/member/snap/db`);

  expect(await members.start("refused", flags)).toBe(1);
  const [move = "", copy = ""] = members.logs.get("refused")?.match(/^ +\S.*$/gm) ?? [];
  const shell = (line: string) =>
    run("sh", ["-c", `synod() { "${[process.execPath, ...program()].join('" "')}" "$@"; }; ${line}`]);
  await shell(move);
  void members.start("synod", flags);
  await eventually(() => members.etcdctl(url, "endpoint health"));
  await shell(copy);
  expect(await read()).toEqual(before);
  expect(readFileSync(`${data}/etcd-member/snap/db`).equals(database)).toBe(true);
});
