import { Cluster } from "@synod/cluster";
import { loadClientConfigPromise, loadNodeConfigPromise, Node, type NodeConfig } from "@synod/node";
import {
  addClient,
  addNode,
  initCluster,
  renewCertificates,
  type InitOptions,
  type NewCluster,
} from "@synod/node/init";
import { connect, type RemoteCluster } from "@synod/client";
import { freePorts, identityOf } from "@synod/transports/internal/network";
import * as Effect from "effect/Effect";
import type * as Scope from "effect/Scope";
import { X509Certificate } from "node:crypto";
import { existsSync, mkdirSync, readdirSync, readFileSync, renameSync, rmSync, statSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { pathToFileURL } from "node:url";
import { expect, test } from "vitest";
import { newFolder } from "./folders.ts";
import { changed, patient, soon } from "./patience.ts";

const run = <Result, Failure>(work: Effect.Effect<Result, Failure, Scope.Scope>): Promise<Result> =>
  Effect.runPromise(Effect.scoped(work));
const init = (options: Partial<InitOptions> = {}): Promise<NewCluster> =>
  run(initCluster({ dir: join(newFolder(), "nodes"), ...options }));
const load = (folder: string): Promise<NodeConfig> =>
  loadNodeConfigPromise({ file: join(folder, "node.yaml"), environment: {} });
const reach = async (client: string): Promise<RemoteCluster> => {
  const settings = await loadClientConfigPromise({ file: join(client, "synod.yaml"), environment: {} });
  return connect({ ...settings, deadlineMs: soon.timeout });
};
const certificateIn = (folder: string): X509Certificate =>
  new X509Certificate(readFileSync(join(folder, "certificate.pem")));

test("the written folders are ready to start", async () => {
  const { cluster, nodes, client, authority } = await init();
  expect(nodes.map(({ place: { host, port } }) => `${host}:${port}`)).toEqual([
    "127.0.0.1:4400",
    "127.0.0.1:4402",
    "127.0.0.1:4404",
  ]);
  for (const { node, place, folder } of nodes) {
    expect(await load(folder)).toMatchObject({ cluster, node, joining: false, listen: place, advertise: place });
    expect(existsSync(join(folder, "data", "cluster.json"))).toBe(true);
  }
  const { endpoints } = await loadClientConfigPromise({ file: join(client, "synod.yaml"), environment: {} });
  expect(endpoints).toHaveLength(3);
  expect(identityOf(certificateIn(client))).toEqual({ cluster, client: "administrator", may: "administer" });
  for (const folder of [client, authority, ...nodes.map((each) => each.folder)]) {
    expect(statSync(join(folder, "key.pem")).mode & 0o777).toBe(0o600);
  }
});

test("hosts get the given addresses", async () => {
  const hosts = new Map([
    [1, "10.0.0.1"],
    [2, "db-2.example.com:5000"],
    [3, "2001:db8::3"],
    [4, "10.0.0.1"],
    [5, "[2001:db8::3]:7000"],
  ]);
  const { nodes } = await init({ hosts });
  const configs = await Promise.all(nodes.map(({ folder }) => load(folder)));
  expect(configs.map(({ advertise, listen }) => [advertise.host, advertise.port, listen.host])).toEqual([
    ["10.0.0.1", 4400, "0.0.0.0"],
    ["db-2.example.com", 5000, "::"],
    ["2001:db8::3", 4400, "::"],
    ["10.0.0.1", 4402, "0.0.0.0"],
    ["2001:db8::3", 7000, "::"],
  ]);
  expect(certificateIn(nodes[1]?.folder ?? "").subjectAltName).toContain("DNS:db-2.example.com");
});

test.each<[Partial<InitOptions>, string]>([
  [{ hosts: new Map([[1, "a"]]), nodes: 3 }, "host: missing for node 2, 3"],
  [{ hosts: new Map([[4, "a"]]), nodes: 3 }, "host: there is no node 4; expected one of 1, 2, 3"],
  [{ hosts: new Map([[1, "http://a"]]) }, 'got "http://a"'],
  [{ hosts: new Map([[1, "a:0"]]) }, 'got "a:0"'],
  [{ protocol: "raft" }, "protocol: expected one of multi, fast, generalized, derecho, cheap; got raft"],
  [{ protocol: "basic" }, "got basic: its clients find the nodes only in one process"],
  [{ quorums: { phase1: 1, phase2: 1 } }, "quorums do not intersect"],
  [{ machine: { module: "nowhere.js", factory: "newIt" } }, "there is no file"],
  [{ machines: ["nowhere.js"] }, "there is no file"],
  [{ from: "/nowhere" }, "/nowhere/cluster.json: there is no such file"],
])("%j is refused, and leaves nothing behind", async (options, message) => {
  const dir = newFolder();
  await expect(init({ dir, ...options })).rejects.toThrow(message);
  expect(readdirSync(dir)).toEqual([]);
});

test.each<Partial<InitOptions>>([{ machines: ["ledger.mjs"] }, { machine: { module: "ledger.mjs", factory: "make" } }])(
  "a project with %j can be moved",
  async ({ machines, machine }) => {
    const project = join(newFolder(), "project");
    const moved = join(newFolder(), "moved");
    mkdirSync(project);
    writeFileSync(
      join(project, "ledger.mjs"),
      `export const make = () => ({ name: "ledger/1", apply() {}, query() {}, snapshot: () => [], restore() {} });`,
    );
    await init({
      dir: join(project, "D"),
      machines: machines?.map((file) => join(project, file)),
      machine: machine && { ...machine, module: join(project, machine.module) },
    });
    renameSync(project, moved);
    await run(addNode(join(moved, "D"), 4, "127.0.0.1"));
    for (const node of ["node1", "node4"]) {
      const config = await load(join(moved, "D", node));
      expect(config.machines ?? [config.machine?.url]).toEqual([pathToFileURL(join(moved, "ledger.mjs")).href]);
    }
  },
);

test("existing files are never overwritten", async () => {
  const dir = newFolder();
  const { nodes, authority } = await init({ dir });
  const before = readFileSync(join(authority, "key.pem"), "utf8");
  await expect(init({ dir })).rejects.toThrow("authority: cannot be written: it exists");
  expect(readFileSync(join(authority, "key.pem"), "utf8")).toBe(before);
  rmSync(authority, { recursive: true });
  await expect(init({ dir })).rejects.toThrow("it exists");
  expect(readdirSync(dir).sort()).toEqual(["client", "node1", "node2", "node3"]);
  expect(await load(nodes[0]?.folder ?? "")).toMatchObject({ node: 1 });
});

test("clients and nodes can be added later, and certificates renewed", async () => {
  const dir = newFolder();
  const { cluster } = await init({ dir });
  const client = await run(addClient(dir, "billing", "write"));
  expect(identityOf(certificateIn(client))).toEqual({ cluster, client: "billing", may: "write" });
  expect((await loadClientConfigPromise({ file: join(client, "synod.yaml"), environment: {} })).endpoints).toHaveLength(
    3,
  );
  await expect(run(addClient(dir, "billing", "read"))).rejects.toThrow("it exists");
  await expect(run(addClient(dir, "../a", "read"))).rejects.toThrow("expected a name of letters");

  const joining = await run(addNode(dir, 4, "127.0.0.1"));
  expect(await load(joining.folder)).toMatchObject({ node: 4, joining: true, advertise: { port: 4406 } });
  rmSync(joining.folder, { recursive: true });
  await expect(run(addNode(dir, 4, "127.0.0.1"))).rejects.toThrow("node 4 already has a folder");
  const next = await run(addNode(dir, 5, "127.0.0.1"));
  expect(await load(next.folder)).toMatchObject({ advertise: { port: 4408 }, joined: { 4: { port: 4406 } } });
  await expect(run(addNode(dir, 2, "127.0.0.1"))).rejects.toThrow("the cluster began with node 2");

  const { serialNumber } = certificateIn(client);
  const renewed = await run(renewCertificates(dir));
  expect(renewed.map(({ identity }) => identity)).toHaveLength(6);
  expect(certificateIn(client).serialNumber).not.toBe(serialNumber);
  expect(await load(next.folder)).toMatchObject({ node: 5 });
  // The second call also names the key that the first has replaced, because the first may have been interrupted.
  const [first] = await run(renewCertificates(dir, [client], { newKey: true }));
  expect(first).not.toHaveProperty("earlier");
  expect(await run(renewCertificates(dir, [client], { newKey: true }))).toMatchObject([{ earlier: [first?.former] }]);
  const stranger = (await init()).client;
  await expect(run(renewCertificates(dir, [stranger]))).rejects.toThrow(`it does not belong to the cluster ${cluster}`);
});

test("a cluster that ran in one process continues as separate nodes, with all its data", async () => {
  const data = newFolder();
  {
    await using cluster = await Cluster.start({ nodes: 3, data, placement: "node", quorums: { phase1: 3, phase2: 1 } });
    await cluster.client().put("greeting", "hello", patient);
  }
  const ports = await freePorts(3);
  const hosts = new Map(ports.map((port, index) => [index + 1, `127.0.0.1:${port}`]));
  await expect(init({ from: data, hosts, nodes: 5 })).rejects.toThrow("leave these options out");
  const { nodes, client } = await init({ from: data, hosts });
  await using stack = new AsyncDisposableStack();
  for (const { folder } of nodes) {
    const config = await load(folder);
    expect(config.quorums).toEqual({ phase1: 3, phase2: 1 });
    stack.use(await Node.start(config, { onNotice: () => undefined }));
  }
  await using remote = await reach(client);
  expect(await remote.client().get("greeting", patient)).toBe("hello");
  await expect(Cluster.start({ nodes: 3, data })).rejects.toThrow("was split into separate nodes in");
});

test("nodes find each other when none of the first nodes is left", async () => {
  const data = newFolder();
  {
    await using cluster = await Cluster.start({ nodes: 3, data, placement: "node" });
    await cluster.client().put("greeting", "hello", patient);
    for (const [old, young] of [
      [1, 4],
      [2, 5],
      [3, 6],
    ] as const) {
      await changed(() => cluster.replace(old, young, patient));
      const marker = join(data, "cluster.json");
      await expect.poll(() => readFileSync(marker, "utf8")).toMatch(new RegExp(`"left":.*${old}`));
    }
  }
  const ports = await freePorts(3);
  const hosts = new Map([4, 5, 6].map((node, index) => [node, `127.0.0.1:${ports[index]}`]));
  const { nodes, client } = await init({ from: data, hosts });
  expect(nodes.map(({ node }) => node)).toEqual([4, 5, 6]);
  await using stack = new AsyncDisposableStack();
  for (const { folder } of nodes) stack.use(await Node.start(await load(folder), { onNotice: () => undefined }));
  await using remote = await reach(client);
  expect(await remote.client().get("greeting", patient)).toBe("hello");
});
