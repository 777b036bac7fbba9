/** How the flags, variables and file of etcd become the settings of a peer. */
import { keysFromSecret } from "@synod/node";
import { mkdirSync, writeFileSync } from "node:fs";
import { join, resolve } from "node:path";
import { expect, test } from "vitest";
import { readGiven } from "../src/as-etcd/given.ts";
import { memberConfigOf } from "../src/as-etcd/member-config.ts";
import { newFolder } from "./program.ts";

function configOf(line: string, variables = {}) {
  const given = readGiven(line.split(" ").filter(Boolean), variables);
  return { ...memberConfigOf(given), notices: given.notices, faults: given.faults };
}

/** The files of TLS as keys of a section of etcd's file, and the flags that turn TLS on with them. */
function withTls() {
  const folder = newFolder();
  const { certificate, key, authority } = keysFromSecret("u5Qm0c8yVt3kZr7LxW1aHd9fJp2sNe6B");
  const files = Object.entries({ "cert-file": certificate, "key-file": key, "trusted-ca-file": authority });
  for (const [name, text] of files) writeFileSync(join(folder, name), text);
  const flags = (prefix: string) => files.map(([name]) => `--${prefix}${name} ${join(folder, name)}`).join(" ");
  return {
    section: files.map(([name]) => `  ${name}: ${join(folder, name)}`),
    clients: `--listen-client-urls https://127.0.0.1:2379 ${flags("")}`,
    peers: `--listen-peer-urls https://127.0.0.1:2380 ${flags("peer-")}`,
  };
}

test("Patroni's variables and flags describe three members", () => {
  const variables = {
    ETCD_LISTEN_PEER_URLS: "http://0.0.0.0:2380",
    ETCD_INITIAL_CLUSTER: "etcd1=http://etcd1:2380,etcd2=http://etcd2:2380,etcd3=http://etcd3:2380",
    ...{ ETCD_INITIAL_CLUSTER_STATE: "new", ETCD_INITIAL_CLUSTER_TOKEN: "tutorial", ETCD_UNSUPPORTED_ARCH: "arm64" },
  };
  const line = "--name etcd2 --initial-advertise-peer-urls http://etcd2:2380 --auto-compaction-retention=1";
  expect(configOf(line, variables)).toMatchObject({
    peer: {
      ...{ name: "etcd2", tls: "plain", listen: { host: "::", port: 2380 }, etcdHistorySeconds: 3600 },
      peers: [{ host: "etcd2" }, { host: "etcd1" }, { host: "etcd3" }],
    },
    options: { mayFound: true, announced: { clusterToken: "tutorial" } },
    notices: [expect.stringContaining("ETCD_UNSUPPORTED_ARCH")],
    faults: [],
  });
});

test("the token of a member that joins does not count, because it may differ from that of its cluster", () => {
  const { options } = configOf("--initial-cluster-state existing --initial-cluster-token other");
  expect(options.announced?.clusterToken).toBeUndefined();
});

test.each([
  ["", ["http://localhost:2379"]],
  ["--listen-client-urls http://0.0.0.0:2479,http://[::1]:2579", ["http://etcd1:2479", "http://[::1]:2579"]],
  ["--listen-client-urls http://0.0.0.0:2479 --advertise-client-urls http://other:80", ["http://other:80"]],
])("the member list leads clients to a member with the flags '%s'", (flags, clientUrls) => {
  const { options } = configOf(`--initial-advertise-peer-urls http://etcd1:2380 ${flags}`);
  expect(options.announced).toMatchObject({ clientUrls });
});

test.each([
  ["--listen-peer-urls http://0.0.0.0:2380", "http://localhost:2380"],
  ["--listen-peer-urls http://127.0.0.1:41234", "http://localhost:41234"],
  ["--listen-peer-urls http://10.0.0.1:2380,http://127.0.0.1:2380", "http://localhost:2380"],
  ["--listen-peer-urls http://10.0.0.1:2380", "http://10.0.0.1:2380"],
])("a single member with only %s advertises an address that leads to it", (flags, url) => {
  expect(configOf(flags)).toMatchObject({ options: { announced: { peerUrls: [url] } }, faults: [] });
});

test("the list may have members that have not started, and so have no name", () => {
  const list = "--initial-cluster =http://a:2380,default=http://localhost:2380,=http://b:2380";
  expect(configOf(list)).toMatchObject({
    peer: { peers: [{ host: "localhost" }, { host: "a" }, { host: "b" }] },
    faults: [],
  });
});

test("a file replaces flags and variables, however it was saved", () => {
  const file = join(newFolder(), "etcd.yaml");
  const lines = [
    ...["\ufeffname: a", "initial-cluster-state: existing", "discovery:", "proxy: 'off'", "log-outputs: [stderr]"],
    ...["watch-progress-notify-interval: 2000000000", "auto-compaction-retention: 1h30m"],
    ...["cipher-suites: [TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256, TLS_ECDHE_ECDSA_WITH_CHACHA20_POLY1305_SHA256]"],
    ...["listen-client-urls: https://127.0.0.1:2379", "client-transport-security:", ...withTls().section],
    ...["peer-transport-security:", "  cert-file:", "  auto-tls: false", "---", ""],
  ];
  writeFileSync(file, `\ufeff${lines.join("\r\n")}`, "utf16le");
  expect(configOf(`--config-file ${file} --name b`, { ETCD_QUOTA_BACKEND_BYTES: "2000000" })).toMatchObject({
    peer: { name: "a", quotaBytes: undefined, etcdHistorySeconds: 5400 },
    options: { mayFound: false },
    etcd: { progressMs: 2000, tls: { ciphers: "ECDHE-RSA-AES128-GCM-SHA256:ECDHE-ECDSA-CHACHA20-POLY1305" } },
    faults: [],
  });
});

test.each(["client", "peer"])("in the section on TLS for a %s, only a key that etcd acts on is refused", (side) => {
  const file = join(newFolder(), "etcd.yaml");
  const section = [...withTls().section, "  allowed-cn: [etcd]", "  client-auth: true", "  auto-tls: true"];
  const lines = [`listen-${side}-urls: https://127.0.0.1:2390`, `${side}-transport-security:`, ...section];
  writeFileSync(file, lines.join("\n"));
  expect(configOf(`--config-file ${file}`)).toMatchObject({
    faults: [expect.stringMatching(/allowed-cn in .*accepts every certificate/)],
    notices: [expect.stringMatching(/client-auth in .*ignored/), expect.stringMatching(/auto-tls in .*ignored/)],
  });
});

test.each([
  ["--client-cert-allowed-hostname a", "clients", "accepts every certificate"],
  ["--cipher-suites TLS_RSA_WITH_RC4_128_SHA", "clients", "expected cipher suites"],
  ["--client-crl-file revoked.pem", "clients", "revoked.pem"],
  ["--peer-crl-file revoked.pem", "peers", "revoked.pem"],
  ["--peer-cert-allowed-cn a", "peers", "accepts every certificate"],
  ["--peer-client-cert-file a.pem", "peers", "one certificate for both directions"],
] as const)("%s is refused only if %s use TLS", (line, side, reason) => {
  expect(configOf(`${line} ${withTls()[side]}`).faults).toEqual([expect.stringContaining(reason)]);
  expect(configOf(line)).toMatchObject({ faults: [], notices: [expect.stringContaining("ignored")] });
});

test("other flags that have no effect in etcd are ignored with a notice", () => {
  const { clients, peers } = withTls();
  for (const line of [
    ...["--client-cert-auth", "--peer-client-cert-auth", "--auto-tls", "--peer-auto-tls"],
    ...[`--auto-tls ${clients}`, `--peer-auto-tls ${peers}`, `--host-whitelist a ${clients}`],
    `--client-crl-file revoked.pem ${clients} --trusted-ca-file=`,
  ])
    expect(configOf(line), line).toMatchObject({
      faults: [],
      notices: [expect.stringContaining(line.split(" ")[0] ?? "")],
    });
});

test.each([
  "Name: a\nData-Dir: /data\nQuota-Backend-Bytes: 8000000",
  "usual: &usual\n  data-dir: /data\n<<: *usual\nname: a\nquota-backend-bytes: 8_000_000",
  "name: b\ndata-dir: /data\nname: a\nquota-backend-bytes: 8000000",
  "{ name: a, data-dir: /data, quota-backend-bytes: 8000000, force-new-cluster: no, Client-Transport-Security: { Auto-TLS: off } }",
])("the file %j means what it means to etcd", (text) => {
  const file = join(newFolder(), "etcd.yaml");
  writeFileSync(file, text);
  expect(configOf("", { ETCD_CONFIG_FILE: `${file}\r` })).toMatchObject({
    peer: { name: "a", data: resolve("/data"), quotaBytes: 8_000_000 },
    forcesNewCluster: false,
    faults: [],
  });
});

test.each([
  ["--initial-cluster ,default=http://localhost:2380,", {}],
  ["--listen-client-urls http://localhost:2379,http://localhost:2379", {}],
  ["--listen-client-urls HTTP://localhost:2379 --", {}],
  ["", { ETCD_AUTO_TLS: "false\r", ETCD_AUTH_TOKEN: "simple " }],
])("%s %j is the same as the defaults", (line, variables) => {
  expect({ ...configOf(line, variables), notices: [] }).toEqual(configOf(""));
});

test.each([
  ["--auto-tls --listen-client-urls https://127.0.0.1:2379", "self-signed"],
  ["--peer-auto-tls --listen-peer-urls https://127.0.0.1:2380", "self-signed"],
  ["--host-whitelist a", "Host header"],
  ["--auth-token-ttl 300", "24 hours"],
  ["--discovery-srv example.com", "no discovery"],
  ["--client-cert-auth false", "expected a flag"],
  ["--listen-client-urls https://127.0.0.1:2379", "needs --cert-file"],
  ["--listen-client-urls http://127.0.0.1:2379,https://127.0.0.1:2479", "needs --cert-file"],
  ["--listen-client-urls https://127.0.0.1:2379 --client-cert-auth", "--client-cert-auth needs the authority"],
  ["--initial-cluster default=http://localhost:2380,b=http://localhost:2380", "listed twice"],
  ["--listen-peer-urls http://127.0.0.1:0", "expected a port other than 0"],
  [
    "--listen-peer-urls https://127.0.0.1:2380 --initial-advertise-peer-urls http://localhost:2380",
    "https in all peer URLs",
  ],
  ["--listen-client-urls unix://etcd:0", "with http or https"],
  ["--initial-cluster other=http://localhost:2380", "expected default=http://localhost:2380"],
  ["--auto-compaction-retention soon", "expected a number of hours"],
  ["--data-dirs x", "did you mean --data-dir?"],
  ["--name", "expected a value"],
])("%s is refused", (line, reason) => {
  expect(configOf(line).faults.join("\n")).toContain(reason);
});

test("a flag replaces its variable", () => {
  expect(configOf("--name flag", { ETCD_NAME: "variable" }).peer.name).toBe("flag");
});

test.each([
  ["--auto-compaction-retention 0", { peer: { etcdHistorySeconds: 2 ** 31 - 1 } }],
  ["--tls-min-version TLS1.3", { etcd: { tls: { minVersion: "TLSv1.3" } } }],
  ["--client-cert-auth=false", { etcd: { certificatesNameUsers: false } }],
])("%s means what it means to etcd", (line, expected) => {
  expect(configOf(`${line} ${withTls().clients}`)).toMatchObject({ ...expected, faults: [] });
});

test("limits beyond those of Synod are lowered with a notice", () => {
  expect(configOf("-max-request-bytes 10485760 --quota-backend-bytes=-1")).toMatchObject({
    peer: { quotaBytes: 8 * 2 ** 30 },
    etcd: { maxRequestBytes: 1_572_864 },
    notices: [expect.stringContaining("--quota-backend-bytes"), expect.stringContaining("--max-request-bytes")],
  });
});

test.each([
  ["", undefined, []],
  ["--election-timeout 1000", 1000, []],
  ["--election-timeout 50", 200, ["--election-timeout: Synod supports 200 to 2000, and uses 200"]],
  ["--election-timeout 5000", 2000, ["--election-timeout: Synod supports 200 to 2000, and uses 2000"]],
  ["--election-timeout 1s", undefined, ["--election-timeout: expected milliseconds, got 1s; Synod uses its default"]],
])("%j gives the election timeout %s", (line, electionTimeoutMs, notices) => {
  expect(configOf(line)).toMatchObject({ peer: { electionTimeoutMs }, notices, faults: [] });
});

test("a member with data starts although its list is outdated", () => {
  const data = join(newFolder(), "data");
  mkdirSync(data);
  writeFileSync(join(data, "peer.json"), "{}");
  expect(configOf(`--data-dir ${data} --initial-cluster old=http://10.0.0.1:2380`).faults).toEqual([]);
});

test.each(["data-dir: {{ data_dir }}", "data-dir:\n  path: /data", "name: [{ a: b }]"])(
  "the file %j is refused, as by etcd",
  (text) => {
    const file = join(newFolder(), "etcd.yaml");
    writeFileSync(file, text);
    expect(configOf(`--config-file ${file}`).faults).toEqual([expect.stringContaining("got a mapping")]);
  },
);

test("certificates that plain URLs leave unused are named in the log", () => {
  expect(configOf("--cert-file a --key-file b --peer-key-file c")).toMatchObject({
    notices: [
      expect.stringMatching(/no TLS.*: --peer-key-file$/),
      expect.stringMatching(/no TLS.*: --cert-file, --key-file$/),
    ],
    faults: [],
  });
});

test("a file that asks for discovery is refused, because each member would form a cluster of its own", () => {
  const file = join(newFolder(), "etcd.yaml");
  writeFileSync(file, "discovery-config:\n  token: a\n  client:\n    endpoints: [http://127.0.0.1:2479]");
  expect(configOf(`--config-file ${file}`).faults).toEqual([expect.stringContaining("no discovery")]);
  writeFileSync(file, "discovery-config:\n  token: ''\n  client:\n    endpoints: []");
  expect(configOf(`--config-file ${file}`).faults).toEqual([]);
});

test("an empty data folder is refused, because it comes from a variable that is not set", () => {
  expect(configOf("--data-dir=").faults).toEqual([expect.stringContaining("--data-dir: it is empty")]);
  expect(configOf("", { ETCD_DATA_DIR: "" }).faults).toEqual([expect.stringContaining("ETCD_DATA_DIR: it is empty")]);
});
