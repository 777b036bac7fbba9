import { ConfigurationError } from "@synod/cluster";
import { loadNodeConfigPromise, nodeVariables, type NodeConfig } from "@synod/node/internal";
import { mkdirSync } from "node:fs";
import { homedir } from "node:os";
import { dirname, join } from "node:path";
import { pathToFileURL } from "node:url";
import { describe, expect, test } from "vitest";
import { newAuthority, newCertificate } from "../src/certificates/authority.ts";
import { optionsOf } from "../src/node.ts";
import { newFile } from "./folders.ts";

const cluster = "0f3ad2c1-5b7e-4c55-9a30-6f1f8f9b2f10";

const lines = {
  cluster: `cluster: ${cluster}`,
  node: "node: 2",
  nodes: "nodes: { 1: 10.0.0.1:4400, 2: 10.0.0.2:4400, 3: db3.example.com:5000 }",
  data: "data: data",
  tls: "tls: plain",
};

/** A file in which some lines are others, or are not there. */
function fileWith(changes: Readonly<Record<string, string | undefined>>): string {
  const all: Readonly<Record<string, string | undefined>> = { ...lines, ...changes };
  return newFile(
    "node.yaml",
    Object.values(all)
      .flatMap((line) => (line === undefined ? [] : [`${line}\n`]))
      .join(""),
  );
}

const environment = {};
const load = (file: string): Promise<NodeConfig> => loadNodeConfigPromise({ file, environment });

/** What is said of a file, without the file's name. */
async function faultsOf(file: string): Promise<readonly string[]> {
  const failure: unknown = await load(file).then(String, (reason: unknown) => reason);
  expect(failure).toBeInstanceOf(ConfigurationError);
  return (failure as ConfigurationError).message.split(";\n").map((fault) => fault.replace(file, ""));
}

test("the smallest configuration, and the defaults that follow from it", async () => {
  const file = fileWith({});
  expect(await load(file)).toEqual({
    cluster,
    node: 2,
    joining: false,
    nodes: {
      1: { host: "10.0.0.1", port: 4400 },
      2: { host: "10.0.0.2", port: 4400 },
      3: { host: "db3.example.com", port: 5000 },
    },
    listen: { host: "::", port: 4400 },
    advertise: { host: "10.0.0.2", port: 4400 },
    observe: { host: "127.0.0.1", port: 4401 },
    data: join(dirname(file), "data"),
    protocol: "multi",
    tls: "plain",
    clients: { tokens: [] },
  });
});

test("the name of a protocol may be in any letter case", async () => {
  expect(await load(fileWith({ protocol: "protocol: Multi" }))).toMatchObject({ protocol: "multi" });
});

test("the election timeout is an option of the node's roles", async () => {
  expect(optionsOf(await load(fileWith({ timeout: "electionTimeoutMs: 1000" })))).toMatchObject({
    electionTimeoutMs: 1000,
  });
});

test("a configuration with all settings", async () => {
  const signer = newAuthority(cluster);
  const own = newCertificate(signer, { cluster, node: 4 });
  const [authority, certificate, key] = [signer.certificate, own.certificate, own.key].map((pem) =>
    newFile("a.pem", pem),
  );
  const file = fileWith({
    node: "node: 4\njoining: true",
    tls: `tls: { authority: ${authority}, certificate: ${certificate}, key: ${key} }`,
    rest: `listen: "[::]:7000"
advertise: "[2001:db8::4]:7000"
observe: 0.0.0.0:9000
protocol: multi
quorums: { phase1: 3, phase2: 1 }
reads: leased
machine: { module: ./ledger.js, factory: newLedger }
snapshotBytes: 1000000
segmentBytes: 500000
etcdHistorySeconds: 3600
etcdHistoryBytes: 1000
clients:
  tokens:
    - { name: 007, may: Write, sha256: ${"AB".repeat(32)} }`,
  });
  expect(await load(file)).toMatchObject({
    node: 4,
    joining: true,
    listen: { host: "::", port: 7000 },
    advertise: { host: "2001:db8::4", port: 7000 },
    observe: { host: "0.0.0.0", port: 9000 },
    quorums: { phase1: 3, phase2: 1 },
    reads: "leased",
    machine: { url: pathToFileURL(join(dirname(file), "ledger.js")).href, factory: "newLedger" },
    snapshotBytes: 1_000_000,
    segmentBytes: 500_000,
    etcdHistorySeconds: 3600,
    etcdHistoryBytes: 1000,
    // A name is text, whatever it looks like.
    clients: { tokens: [{ name: "007", may: "write", sha256: "ab".repeat(32) }] },
  });
});

describe("files are read as people save them", () => {
  const text = Object.values(lines).join("\n");
  const utf16 = (content: string): Buffer => Buffer.from(content, "utf16le");
  const variants: readonly (readonly [string, string | Uint8Array])[] = [
    ["with a byte order mark", `\ufeff${text}`],
    ["with the line ends of Windows", text.replaceAll("\n", "\r\n")],
    ["with those of an old Macintosh", text.replaceAll("\n", "\r")],
    ["in UTF-16", utf16(`\ufeff${text}`)],
    ["in UTF-16 the other way round", utf16(`\ufeff${text}`).swap16()],
    ["with empty lines and comments", `\n# A node\n\n${text.replaceAll("\n", "  # so\n\n")}\n\n`],
    [
      "as JSON",
      JSON.stringify({
        cluster,
        node: 2,
        nodes: { 1: "10.0.0.1:4400", 2: "10.0.0.2:4400", 3: "db3.example.com:5000" },
        data: "data",
        tls: "plain",
      }),
    ],
    ["with quotes around everything", text.replaceAll(/^(\w+): ([^{\n]+)$/gm, '"$1": "$2"')],
    ["with the cluster in capitals", text.replace(cluster, cluster.toUpperCase())],
    ["with names that have no value", `${text}\nquorums:\nreads: null\nclients:\n  tokens: ~\n`],
  ];

  test.each(variants)("%s", async (_name, content) => {
    const clean = fileWith({});
    const expected = { ...(await load(clean)), data: expect.stringMatching(/data$/) };
    expect(await load(newFile("node.yaml", content))).toEqual(expected);
  });
});

test.each([
  [
    { cluster: "cluster: main" },
    ':1: cluster: expected the UUID of the cluster, which is the same for all its nodes; got "main"',
  ],
  [{ cluster: undefined }, ": cluster: missing; expected the UUID of the cluster, which is the same for all its nodes"],
  [{ node: "node: 0" }, ':2: node: expected a whole number from 1 to 536870911; got "0"'],
  [{ node: "node: [1]" }, ':2: node: expected a whole number from 1 to 536870911; got ["1"]'],
  [
    { node: "node: 4" },
    ":2: node: expected one of 1, 2, 3, as in nodes; for a node that joins later, add joining: true",
  ],
  [{ node: "node: 4\njoining: yes" }, ':3: joining: expected true or false; got "yes"'],
  [
    { node: "node: 4\njoining: true" },
    ": advertise: missing; expected the address HOST:PORT at which the other nodes reach this one",
  ],
  [
    { node: "node: 2\njoining: true" },
    ":3: joining: the cluster began with node 2; a joining node needs a number that no node has had",
  ],
  [{ nodes: "nodes: { 2: a }" }, ':3: nodes.2: expected HOST:PORT, such as 10.0.0.1:4400; got "a"'],
  [{ nodes: "nodes: 3" }, ':3: nodes: expected NODE: HOST:PORT for each of the first nodes of the cluster; got "3"'],
  [
    { nodes: "nodes:\n  1: a:1\n  2: b:1\n  4: c:1" },
    ':6: nodes.4: expected the numbers 1 to 3 for 3 nodes; got "c:1"',
  ],
  [
    { nodes: "nodes:\n  1: a:1\n  2: A:1" },
    ":5: nodes.2: a:1 is already the address of node 1; each node needs its own",
  ],
  [{ listen: "listen: 4400" }, ':6: listen: expected HOST:PORT, such as 0.0.0.0:4400; got "4400"'],
  [
    { listen: "listen: a:65535" },
    ": observe: missing; expected HOST:PORT, because there is no port after the one of listen",
  ],
  [{ observe: "observe: a:4400" }, ":6: observe: expected a port other than the one of listen; got 4400 for both"],
  [{ data: "data:" }, ":4: data: expected the data folder of the node; got nothing"],
  [
    { tls: undefined },
    ": tls: missing; expected certificate, key and authority, or plain for a network that anybody may read and write",
  ],
  [
    { tls: "tls: off" },
    ':5: tls: expected certificate, key and authority, or plain for a network that anybody may read and write; got "off"',
  ],
  [{ protocol: "protocol: raft" }, ":6: protocol: expected one of multi, fast, generalized, derecho, cheap; got raft"],
  [{ protocol: "protocol: Mutli" }, "got mutli; did you mean multi?"],
  [{ protocol: "protocol: byzantine" }, "got byzantine: its nodes learn each other's keys only in one process"],
  [{ protocol: "protocol: commit" }, "cheap; got commit: its clients find the nodes only in one process"],
  [{ quorums: "quorums: { phase1: 1, phase2: 2 }" }, ":6: quorums: quorums do not intersect"],
  [{ quorums: "quorums: { phase3: 1 }" }, ":6: quorums: the sizes of multi are phase1, phase2; got phase3"],
  [{ reads: "reads: stale" }, ':6: reads: expected confirmed or leased; got "stale"'],
  [{ reads: "protocol: cheap\nreads: leased" }, ":7: reads: cheap does not have this option"],
  [
    { machine: "machine: { module: a.js }" },
    ":6: machine.factory: missing; expected the name of the exported function that creates the state machine",
  ],
  [{ machines: "machines: a.js" }, ':6: machines: expected a list of files, such as [machines.js]; got "a.js"'],
  [{ machines: "machines:\n  - node.yaml\n  - a.js" }, ":8: machines.1: there is no file "],
  [{ machines: "machines: [node.yaml]\nprotocol: fast" }, ":6: machines: expected the protocol multi or cheap"],
  [
    { machines: "machines: [node.yaml]\nmachine: { module: a.js, factory: b }" },
    ":6: machines: they run beside the store, which machine replaces",
  ],
  [
    { snapshotBytes: "snapshotBytes: 16 MiB" },
    ':6: snapshotBytes: expected a whole number of at least 1; got "16 MiB"',
  ],
  [{ timeout: "electionTimeoutMs: 1s" }, ':6: electionTimeoutMs: expected milliseconds from 200 to 2000; got "1s"'],
  [{ timeout: "electionTimeoutMs: 1000\nprotocol: fast" }, ":6: electionTimeoutMs: fast does not have this option"],
  [{ endpoints: "endpoints: [a:1]" }, ":6: this is the configuration of a client; the one for nodes is node.yaml"],
  [{ lisetn: "lisetn: a:1" }, ":6: lisetn: there is no such setting; did you mean listen?"],
  [{ segment: "segment_bytes: 1" }, ":6: segment_bytes: there is no such setting; did you mean segmentBytes?"],
  [{ colour: "colour: red" }, ":6: colour: there is no such setting; expected one of cluster, node, joining"],
  [{ again: "node: 3" }, ":6: Map keys must be unique"],
  [{ node: "\tnode: 2" }, ":2: contains a tab or a special space where YAML needs plain spaces"],
  [{ node: "node:\u00a02" }, ":2: contains a tab or a special space where YAML needs plain spaces"],
])("%j is refused, and the message contains the line", async (changes, fault) => {
  const faults = await faultsOf(fileWith(changes));
  expect(faults[0]).toContain(fault);
  expect(faults).toHaveLength(1);
});

test("all faults are reported at once", async () => {
  const file = fileWith({
    cluster: "cluster: x",
    node: undefined,
    quorums: "quorums: { phase1: 1 }",
    reads: "reads: x",
  });
  expect((await faultsOf(file)).map((fault) => fault.split(": ")[1])).toEqual(["cluster", "node", "reads", "quorums"]);
});

test("a secret that was written instead of its hash is not shown", async () => {
  const file = fileWith({ clients: "clients: { tokens: [{ name: a, may: read, sha256: hunter2 }] }" });
  const [fault] = await faultsOf(file);
  expect(fault).toMatch(/^:6: clients\.tokens\.0\.sha256: expected the SHA-256 of the secret/);
  expect(fault).not.toContain("hunter2");
});

test.each([
  ["nothing", "", /: cluster: missing/],
  ["no settings", "- a\n- b\n", /:1: expected settings, each as NAME: VALUE/],
  [
    "another encoding",
    Buffer.from("node: 2\n# f\u00fcr\n", "latin1"),
    /cannot be read: line 2 is not in UTF-8 or UTF-16/,
  ],
  ["UTF-16 without a mark", Buffer.from("node: 2\n", "utf16le"), /UTF-16 without a byte order mark/],
  ["aliases of aliases", bomb(), /Excessive alias count/],
])("a file that holds %s is refused", async (_name, content, fault) => {
  expect((await faultsOf(newFile("node.yaml", content)))[0]).toMatch(fault);
});

/** Ten lists, each ten times the one before. */
function bomb(): string {
  const line = (index: number): string => `a${index}: &a${index} [${`*a${index - 1}, `.repeat(10)}]`;
  return ["a0: &a0 x", ...Array.from({ length: 9 }, (_, index) => line(index + 1))].join("\n");
}

test("the message for a missing file contains its name", async () => {
  const load = loadNodeConfigPromise({ file: "/nowhere/node.yaml", environment });
  await expect(load).rejects.toThrow("/nowhere/node.yaml: cannot be read: there is no such file");
});

describe("the environment and flags", () => {
  test("environment variables take precedence over the file, and flags over both", async () => {
    const file = fileWith({ listen: "listen: a:1", reads: "reads: confirmed" });
    const variables = {
      SYNOD_LISTEN: "b:2",
      SYNOD_READS: "leased",
      SYNOD_DATA: " ",
      SYNOD_QUORUMS: "phase1=3,phase2=1",
    };
    const config = await loadNodeConfigPromise({ file, environment: variables, flags: { listen: "c:3" } });
    expect(config).toMatchObject({
      listen: { host: "c", port: 3 },
      reads: "leased",
      quorums: { phase1: 3, phase2: 1 },
    });
    expect(config.data).toBe(join(dirname(file), "data"));
  });

  test("can name the file", async () => {
    const config = await loadNodeConfigPromise({ environment: { SYNOD_CONFIG: fileWith({}) } });
    expect(config.node).toBe(2);
  });

  test("can replace the file, and relative paths then start at the working directory", async () => {
    const flags = { cluster, node: "1", nodes: "1=a:1, 2=b:1", data: "here", tls: "plain" };
    const config = await loadNodeConfigPromise({ environment, flags });
    expect(config).toMatchObject({ nodes: { 1: { host: "a" }, 2: { host: "b" } }, data: join(process.cwd(), "here") });
  });

  test("are named in messages about their values", async () => {
    const load = loadNodeConfigPromise({
      file: fileWith({}),
      environment: {
        SYNOD_READS: "x",
        SYNOD_LISTNE: "a:1",
        SYNOD_URL: "https://example.com",
        SYNOD_MODE: "test",
        SYNOD_HOME: "/opt",
        SYNOD_DAAT: "d",
        SYNOD_SERVICE_HOST: "10.0.0.9",
        SYNOD_PORT: "tcp://10.0.0.9:80",
      },
      flags: { nodes: "1=a:1,2" },
    });
    const message = await load.then(String, (reason: Error) => reason.message);
    expect(message.split(";\n")).toEqual([
      "SYNOD_LISTNE: there is no such variable; did you mean SYNOD_LISTEN?",
      "SYNOD_DAAT: there is no such variable; did you mean SYNOD_DATA?",
      '--nodes: 2: expected HOST:PORT, such as 10.0.0.1:4400; got ""',
      'SYNOD_READS: expected confirmed or leased; got "x"',
    ]);
  });

  test("with wrong names are reported", () => {
    const names = nodeVariables.map(({ name }) => name);
    expect(new Set(names).size).toBe(names.length);
  });
});

test("~/ is the home folder, unless the path exists with a folder of that name", async () => {
  const file = fileWith({ data: "data: ~/synod" });
  mkdirSync(join(dirname(file), "~"));
  expect(await load(file)).toMatchObject({ data: join(homedir(), "synod") });
  mkdirSync(join(dirname(file), "~", "synod"));
  expect(await load(file)).toMatchObject({ data: join(dirname(file), "~", "synod") });
});

test.each([
  [{ SYNOD_NODES: "1=a:1,2=b:1,2=c:1" }, 'got "b:1 and c:1"'],
  [{ SYNOD_BACKUP: '"s3://bucket/prefix"' }, "expected a folder or s3://BUCKET/PREFIX"],
])("%j is refused", async (variables, message) => {
  await expect(loadNodeConfigPromise({ file: fileWith({}), environment: variables })).rejects.toThrow(message);
});
