import { connect, NotPermitted, type ConnectOptions } from "@synod/client";
import { internalsOf } from "@synod/client/internal";
import { loadClientConfigPromise, loadNodeConfigPromise, Node } from "@synod/node";
import { addClient, initCluster } from "@synod/node/init";
import { encodeAccounts, encodeWriteAccounts, readAccounts } from "@synod/store/internal";
import { freePorts, parsePlace } from "@synod/transports/internal/network";
import * as Effect from "effect/Effect";
import { randomUUID } from "node:crypto";
import { mkdtemp, rm } from "node:fs/promises";
import { connect as dial } from "node:net";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";
import { afterAll, beforeAll, expect, test, vi } from "vitest";
import { newAuthority, newCertificate, renewCertificate } from "../src/certificates/authority.ts";
import { readAuthority } from "../src/init/authority-folder.ts";
import { patient, soon } from "./patience.ts";

const dayMs = 24 * 60 * 60 * 1000;

let folder = "";
let endpoint = "";
const nodes: Node[] = [];
const notices: string[] = [];

beforeAll(async () => {
  folder = await mkdtemp(join(tmpdir(), "synod-permissions-"));
  const ports = await freePorts(3);
  const hosts = new Map(ports.map((port, index) => [index + 1, `127.0.0.1:${port}`]));
  await Effect.runPromise(Effect.scoped(initCluster({ dir: folder, hosts, protocol: "derecho" })));
  endpoint = `127.0.0.1:${ports[0]}`;
  const configs = await Promise.all(
    Array.from(hosts.keys(), (node) =>
      loadNodeConfigPromise({
        file: join(folder, `node${node}`, "node.yaml"),
        environment: {},
        flags: { observe: "127.0.0.1:0" },
      }),
    ),
  );
  nodes.push(
    ...(await Promise.all(configs.map((config) => Node.start(config, { onNotice: (notice) => notices.push(notice) })))),
  );
});

afterAll(async () => {
  await Promise.all(nodes.map((node) => node.close()));
  await rm(folder, { recursive: true, force: true });
});

const settingsOf = async (client: string) => ({
  ...(await loadClientConfigPromise({ file: resolve(folder, client, "synod.yaml"), environment: {} })),
  deadlineMs: soon.timeout,
});

/** Waits until a client with these options gets this error. A busy node may not answer within a second. */
async function refused(options: ConnectOptions, why: string): Promise<void> {
  const failure = { _tag: "Unreachable", message: expect.stringContaining(why) };
  await vi.waitFor(() => expect(connect({ ...options, deadlineMs: 1000 })).rejects.toMatchObject(failure), soon);
}

test("a client may do what its certificate allows, and is refused everything else at once", async () => {
  await using all = await connect(await settingsOf("client"));
  await all.client().put("city", "Vienna", patient);
  const reader = await Effect.runPromise(addClient(folder, "reader", "read"));
  await using cluster = await connect(await settingsOf(reader));
  const client = cluster.client();
  expect(await client.get("city", patient)).toBe("Vienna");
  await expect(client.put("city", "Graz")).rejects.toThrow(NotPermitted);
  await expect(cluster.remove(3)).rejects.toThrow(NotPermitted);
  const member = cluster.multicast(1);
  const message = member.messages().next();
  await expect(member.send("hello", patient)).rejects.toThrow(NotPermitted);
  await all.multicast(2).send("hello", patient);
  expect(await message).toMatchObject({ value: "hello" });
  expect(await client.get("city", patient)).toBe("Vienna");
});

test("a client that may write cannot reach the accounts, even with a codec of its own", async () => {
  const writer = await Effect.runPromise(addClient(folder, "account-writer", "write"));
  await using cluster = await connect(await settingsOf(writer));
  const raw = cluster.machineClient<null, null, null, null>({
    encodeCommand: (command) => encodeWriteAccounts(command, { version: 0, bytes: Uint8Array.of(1) }),
    encodeQuery: (query) => encodeAccounts(query, undefined),
    readReply: () => null,
    readAnswer: () => null,
  });
  await cluster.client().put("allowed", "yes", patient);
  const calls = await Promise.allSettled([
    raw.command(null, { deadlineMs: 1000 }),
    raw.query(null, { deadlineMs: 1000 }),
  ]);
  expect(calls.map(({ status }) => status)).toEqual(["rejected", "rejected"]);
  await using administrator = await connect(await settingsOf("client"));
  expect(await accountsOf(administrator.client())).toMatchObject({ version: 0 });
});

test("a client without a certificate or without TLS is refused", async () => {
  const { tls, endpoints } = await settingsOf("client");
  if (tls === "plain") throw new Error("expected keys");
  const stranger = { endpoints, tls: { authority: tls.authority } };
  await refused(stranger, "show a certificate of the cluster's authority, or a token");
  const { authority } = await Effect.runPromise(readAuthority(folder));
  const old = renewCertificate(authority, tls.certificate ?? "", new Date(Date.now() - 1000 * dayMs));
  await refused({ endpoints, tls: { ...tls, certificate: old } }, "shows a certificate that has expired");
  const why = `${endpoint}: it closed the connection at once: if it requires TLS, use certificates`;
  await refused({ endpoints, tls: "plain" }, why);
});

test("a client and a node of different authorities both report this, with the address of the other", async () => {
  const { tls, endpoints } = await settingsOf("client");
  if (tls === "plain") throw new Error("expected keys");
  const other = newAuthority(randomUUID());
  const why = `${endpoint}: it shows a certificate signed by another authority`;
  await refused({ endpoints, tls: { ...tls, authority: other.certificate } }, why);
  const said = (): string => notices.join("\n");
  await expect.poll(said).toMatch(/^127\.0\.0\.1:\d+ was refused: .* it may not trust the authority/m);

  const identity = { cluster: randomUUID(), client: "stranger", may: "read" } as const;
  const { certificate, key } = newCertificate(other, identity);
  const shown = "shows a certificate signed by another authority";
  await refused({ endpoints, tls: { ...tls, certificate, key } }, shown);
  await expect.poll(said).toMatch(new RegExp(`^127\\.0\\.0\\.1:\\d+ was refused: .* ${shown}`, "m"));
});

test("a client that uses the port of `observe` gets an error that says so", async () => {
  const { tls } = await settingsOf("client");
  const { host, port } = await vi.waitUntil(() => nodes[0]?.observedAt, soon);
  const endpoints = [`${host}:${port}`];
  await refused({ endpoints, tls }, "it does not speak TLS: is this the port of observe");
  await refused({ endpoints, tls: "plain" }, "it speaks HTTP: is this the port of observe?");
});

test("a node survives any bytes that arrive at its port", async () => {
  const { host, port } = parsePlace(endpoint);
  for (const bytes of ["GET / HTTP/1.1\r\n\r\n", "\u0000".repeat(100), "\u0016\u0003\u0001", ""]) {
    await new Promise((closed) => {
      const socket = dial({ host, port }, () => socket.end(bytes, "latin1"));
      socket
        .on("error", () => undefined)
        .on("close", closed)
        .resume();
    });
  }
  await using cluster = await connect(await settingsOf("client"));
  expect(await cluster.client().get("nothing", patient)).toBeUndefined();
  const said = (): string => notices.join("\n");
  await expect.poll(said).toMatch(/^127\.0\.0\.1:\d+ was refused: it speaks HTTP/m);
  await expect
    .poll(said)
    .toMatch(/^127\.0\.0\.1:\d+ was refused: it closed the connection before it introduced itself$/m);
  expect(said()).not.toMatch(/^somebody/m);
  expect(said()).not.toMatch(/SSL routines|hang up/);
});

function accountsOf(client: object) {
  return internalsOf(client).connection.session.query(
    (query) => encodeAccounts(query, undefined),
    readAccounts,
    patient,
  );
}
