/** Renews the certificates of a node that serves clients of etcd. */
import { connect } from "@synod/client";
import { permissionsOf } from "@synod/node/internal";
import { RenewableKeys } from "@synod/transports/internal/network";
import { freePorts } from "@synod/transports/network";
import { X509Certificate } from "node:crypto";
import { once } from "node:events";
import { readFileSync, writeFileSync } from "node:fs";
import { connect as connectHttp2, type ClientHttp2Session } from "node:http2";
import { join } from "node:path";
import { text } from "node:stream/consumers";
import { createServer, type TLSSocket } from "node:tls";
import { expect, onTestFinished, test } from "vitest";
import { newFolder, Program } from "./program.ts";
import { runHere } from "./run-here.ts";

const names = ["authority", "certificate", "key"] as const;

async function newCluster(): Promise<string> {
  const folder = newFolder();
  const [port] = await freePorts(1);
  expect(await runHere(["init", "--dir", folder, "--host", `1=127.0.0.1:${port}`])).toMatchObject({ code: 0 });
  return folder;
}

function keysIn(folder: string, holder: string) {
  const read = (name: string): string => readFileSync(join(folder, holder, `${name}.pem`), "utf8");
  return { authority: read("authority"), certificate: read("certificate"), key: read("key") };
}

const serialIn = (folder: string, holder: string): string =>
  new X509Certificate(keysIn(folder, holder).certificate).serialNumber;

/** Starts a node. If `issuer` is another folder, its certificates are the ones for clients of etcd. */
async function startNode(folder: string, issuer: string) {
  const [port = 0] = await freePorts(1);
  const flags = issuer === folder ? [] : names.map((name) => `--etcd-${name}=${join(issuer, "node1", `${name}.pem`)}`);
  const config = join(folder, "node1", "node.yaml");
  const places = ["--observe", "127.0.0.1:0", "--etcd", `127.0.0.1:${port}`];
  return { port, node: new Program("node", "--config", config, ...places, ...flags) };
}

async function open(port: number, issuer: string, holder = "client") {
  const { authority: ca, certificate: cert, key } = keysIn(issuer, holder);
  const session = connectHttp2(`https://127.0.0.1:${port}`, { ca, cert, key });
  onTestFinished(() => session.destroy());
  const [, socket] = (await once(session, "connect")) as [unknown, TLSSocket];
  return { session, serial: socket.getPeerCertificate().serialNumber };
}

const post = (session: ClientHttp2Session, path: string, body: object) =>
  session.request({ ":method": "POST", ":path": path }).end(JSON.stringify(body));

test.for(["the cluster", "another authority"])("a watch outlasts the renewal of a certificate of %s", async (whose) => {
  const folder = await newCluster();
  const issuer = whose === "the cluster" ? folder : await newCluster();
  const { node, port } = await startNode(folder, issuer);
  await node.noticed(/clients of etcd are served at https/);
  const before = await open(port, issuer);
  const watch = post(before.session, "/v3/watch", { create_request: { key: "YQ==" } }).setEncoding("utf8");
  await once(watch, "data");

  expect(await runHere(["certificate", "renew", "--dir", issuer])).toMatchObject({ code: 0 });
  await node.noticed(/clients of etcd are served with the renewed certificate/);
  const after = await open(port, issuer);
  expect(after.serial).not.toBe(before.serial);
  expect(after.serial).toBe(serialIn(issuer, "node1"));
  const event = once(watch, "data");
  expect(await text(post(after.session, "/v3/kv/put", { key: "YQ==" }))).toContain("revision");
  expect(String(await event)).toContain("events");
});

test("an empty file for the authority is refused at the start, and ignored later", async () => {
  const folder = await newCluster();
  const issuer = await newCluster();
  const { node, port } = await startNode(folder, issuer);
  await node.noticed(/clients of etcd are served at https/);
  writeFileSync(join(issuer, "node1", "authority.pem"), "");
  await node.noticed(/contains no certificate; the node continues/);
  const { session } = await open(port, issuer);
  expect(await text(post(session, "/v3/kv/put", { key: "YQ==" }))).toContain("revision");
  session.destroy();
  await node.signal("SIGTERM");
  const again = await startNode(folder, issuer);
  expect(await again.node.end()).toMatchObject({ code: 1, stderr: expect.stringContaining("contains no certificate") });
});

test("a client of the cluster connects again with the renewed keys", async () => {
  const folder = await newCluster();
  const keys = new RenewableKeys(keysIn(folder, "client"));
  const first = serialIn(folder, "client");
  await runHere(["certificate", "renew", "--dir", folder]);
  const { authority: ca, certificate: cert, key } = keysIn(folder, "node1");
  const seen = new Set<string>();
  const server = createServer({ ca, cert, key, requestCert: true }, (socket) => {
    seen.add(socket.getPeerCertificate().serialNumber);
    keys.renew(keysIn(folder, "client"));
    socket.destroy();
  });
  const [port] = await freePorts(1);
  await once(server.listen(port, "127.0.0.1"), "listening");
  onTestFinished(() => void server.close());
  await expect(connect({ endpoints: [`127.0.0.1:${port}`], tls: keys })).rejects.toThrow();
  expect([...seen]).toEqual([first, serialIn(folder, "client")]);
});

test("with --etcd-authority, a certificate of the cluster has only its own permission", async () => {
  const folder = await newCluster();
  await runHere(["certificate", "client", "reader", "--may", "read", "--dir", folder]);
  const [port = 0] = await freePorts(1);
  const flags = names.map((name) => `--etcd-${name}=${join(folder, "node1", `${name}.pem`)}`);
  const places = ["--observe", "127.0.0.1:0", "--etcd", `127.0.0.1:${port}`];
  const node = new Program("node", "--config", join(folder, "node1", "node.yaml"), ...places, ...flags);
  await node.noticed(/clients of etcd are served at https/);
  const { session } = await open(port, folder, "client-reader");
  expect(await text(post(session, "/v3/kv/range", { key: "YQ==" }))).toContain("revision");
  for (const route of ["kv/put", "lock/unlock", "cluster/member/remove", "auth/user/add"]) {
    expect(await text(post(session, `/v3/${route}`, { key: "YQ==" }))).toContain("permission denied");
  }
});

test("a certificate without a permission may only read if the cluster has signed it, and do all otherwise", async () => {
  const own = keysIn(await newCluster(), "node1");
  const foreign = keysIn(await newCluster(), "node1");
  // The certificate of an authority is signed by itself, and names no permission.
  const permissions = [own, foreign].map(({ authority }) => permissionsOf(own)(new X509Certificate(authority)));
  expect(permissions).toEqual(["read", "administer"]);
});

test("only a certificate that may administer resets the accounts", async () => {
  const folder = await newCluster();
  await runHere(["certificate", "client", "writer", "--may", "write", "--dir", folder]);
  const { node, port } = await startNode(folder, folder);
  await node.noticed(/clients of etcd are served at https/);
  const file = join(folder, "password");
  writeFileSync(file, "secret\n");
  const reset = (holder: string, ...flags: string[]) =>
    runHere(["reset-accounts", "--config", join(folder, holder, "synod.yaml"), ...flags]);
  const refusal = (why: string) => ({ code: 1, stderr: expect.stringContaining(why) });
  expect(await reset("client")).toMatchObject(refusal("give either"));
  expect(await reset("client-writer", "--logins-off")).toMatchObject(refusal("may administer"));
  expect(await reset("client", "--root-password-file", file)).toMatchObject({ code: 0 });
  expect(await reset("client", "--logins-off")).toMatchObject(refusal("add --force"));
  const { session } = await open(port, folder);
  expect(await text(post(session, "/v3/auth/authenticate", { name: "root", password: "secret" }))).toContain("token");
});
