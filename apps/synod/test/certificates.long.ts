/** Tests certificates that are incomplete, expired or signed in two steps, and rotations while a node is down. */
import { checkCertificateFiles, followEtcdKeys, keysOf } from "@synod/node/internal";
import { loadNodeConfigPromise, Node } from "@synod/node";
import { freePorts } from "@synod/transports/network";
import * as Effect from "effect/Effect";
import { chownSync, copyFileSync, cpSync, readFileSync, rmSync, statSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { run } from "./etcd-members.ts";
import { newFolder, Program } from "./program.ts";
import { runHere } from "./run-here.ts";

/** The authority `root` signs the authority `team`, which signs two certificates of one key: `valid` and `expired`. */
async function chain(): Promise<(name: string) => string> {
  const cwd = newFolder();
  const openssl = (words: string) => run("openssl", words.split(" "), { cwd });
  const key = "-newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes";
  const signer = (name: string): string => `x509 -req -in request -set_serial 1 -CA ${name}.crt -CAkey ${name}.key`;
  writeFileSync(join(cwd, "uses"), "basicConstraints=CA:true");
  await openssl(`req -x509 ${key} -subj /CN=root -keyout root.key -out root.crt`);
  await openssl(`req ${key} -subj /CN=team -keyout team.key -out request`);
  await openssl(`${signer("root")} -extfile uses -out team.crt`);
  await openssl(`${signer("root")} -extfile uses -days 0 -out expired-team.crt`);
  await openssl(`req ${key} -subj /CN=holder -keyout holder.key -out request`);
  await openssl(`${signer("team")} -out valid.crt`);
  await openssl(`${signer("team")} -days 0 -out expired.crt`);
  return (name) => join(cwd, name);
}

async function startNode(dir: string, node: number): Promise<Node> {
  const sources = { file: join(dir, `node${node}`, "node.yaml"), flags: { observe: "127.0.0.1:0" } };
  const started = await Node.start(await loadNodeConfigPromise(sources), { onNotice: () => undefined });
  onTestFinished(() => started.close());
  return started;
}

test("a certificate may be followed by its intermediate authority", async () => {
  const path = await chain();
  writeFileSync(path("both.crt"), `${readFileSync(path("valid.crt"))}${readFileSync(path("team.crt"))}`);
  const faultsOf = (name: string) =>
    checkCertificateFiles({ certificate: path(name), key: path("holder.key"), authority: path("root.crt") }).faults;
  expect(faultsOf("both.crt")).toEqual([]);
  writeFileSync(path("both.crt"), `${readFileSync(path("valid.crt"))}${readFileSync(path("expired-team.crt"))}`);
  await expect
    .poll(() => faultsOf("both.crt"))
    .toEqual([["certificate", expect.stringContaining("an authority in it is valid only")]]);
  expect(faultsOf("valid.crt")).toEqual([["certificate", expect.stringContaining("it was not signed by")]]);
});

test("the server for clients of etcd takes no incomplete authority, and no expired certificate", async () => {
  const path = await chain();
  const files = { certificate: path("valid.crt"), key: path("holder.key"), authority: path("root.crt") };
  const root = readFileSync(files.authority, "utf8");
  const valid = readFileSync(files.certificate, "utf8");
  for (const text of [root.slice(0, 300), `${root}${root.slice(0, 300)}`]) {
    writeFileSync(path("half.crt"), text);
    expect(() => keysOf({ ...files, authority: path("half.crt") })).toThrow("half.crt is incomplete");
  }
  const faults: string[] = [];
  const replace = (): string | undefined => (copyFileSync(path("expired.crt"), files.certificate), faults.at(-1));
  const following = followEtcdKeys(files, (fault) => void faults.push(fault));
  const expectFault = Effect.promise(() => expect.poll(replace, { interval: 1500 }).toContain("expired on"));
  const keys = await Effect.runPromise(Effect.scoped(Effect.tap(following, () => expectFault)));
  expect(keys?.certificate).toBe(valid);
});

test("renew names each file that it changes, and refuses a key that is not the authority's", async () => {
  const dir = join(newFolder(), "D");
  const far = join(newFolder(), "far");
  const certificate = (...words: string[]) => runHere(["certificate", ...words, "--dir", dir]);
  await runHere(["init", "--dir", dir]);
  cpSync(join(dir, "client"), far, { recursive: true });
  const earlierKey = readFileSync(join(dir, "authority", "key.pem"));
  for (const step of ["trust", "sign", "finish"]) await certificate("rotate", step, "--force");
  expect((await certificate("renew", far)).stdout).toMatch(/far\/authority.pem: .*copy it too/);
  expect((await certificate("renew", far)).stdout).not.toContain("authority.pem");
  writeFileSync(join(dir, "authority", "key.pem"), earlierKey);
  expect(await certificate("renew")).toMatchObject({ code: 1, stderr: expect.stringContaining("not the key of") });
});

test("the commands notice what an interrupted one has left, and name the one that completes it", async () => {
  const dir = join(newFolder(), "D");
  const certificate = (...words: string[]) => runHere(["certificate", ...words, "--dir", dir]);
  const refusal = (text: string) => ({ code: 1, stderr: expect.stringContaining(text) });
  await runHere(["init", "--dir", dir]);
  const folder = join(dir, "node3");
  const file = join(dir, "node3", "certificate.pem");
  /** Runs a command as if it were killed before it wrote the certificate. */
  const killed = async (...words: string[]): Promise<void> => {
    const before = readFileSync(file);
    await certificate(...words);
    writeFileSync(file, before);
  };
  await killed("renew", folder, "--new-key");
  expect(await certificate("renew")).toMatchObject(refusal(`renew ${folder} --new-key`));
  await certificate("renew", folder, "--new-key");
  await certificate("rotate", "trust");
  await killed("rotate", "sign", "--force");
  expect(await certificate("rotate", "finish", "--force")).toMatchObject(refusal("certificate rotate sign"));
  for (const step of ["sign", "finish"]) expect((await certificate("rotate", step, "--force")).code).toBe(0);
});

test("a new key keeps the owner of the old one, and revoking the folder names the old one", async () => {
  const dir = join(newFolder(), "D");
  const certificate = (...words: string[]) => runHere(["certificate", ...words, "--dir", dir]);
  await runHere(["init", "--dir", dir, "--host", `1=127.0.0.1:${(await freePorts(1))[0]}`]);
  await startNode(dir, 1);
  await certificate("client", "billing", "--may", "read");
  const folder = join(dir, "client-billing");
  const key = join(dir, "client-billing", "key.pem");
  // Only root can write the files of another user.
  const owner = process.getuid?.() || 1000;
  chownSync(key, owner, -1);
  await certificate("renew", folder, "--new-key");
  expect(statSync(key).uid).toBe(owner);
  const [, former = ""] = /^(.*): this earlier key/m.exec((await certificate("revoke", folder)).stdout) ?? [];
  expect(await certificate("revoke", former)).toMatchObject({ code: 0 });
  expect((await certificate("revoke", folder)).stdout).not.toContain("earlier key");
});

test.each([
  ["cheap", "no-tolerance"],
  ["derecho", "no-tolerance"],
  ["generalized", "no-quorum"],
])("with %s, a node that is down stops a rotation, and the doctor finds %s", async (protocol, problem) => {
  const dir = join(newFolder(), "D");
  const ports = await freePorts(3);
  const hosts = ports.flatMap((port, index) => ["--host", `${index + 1}=127.0.0.1:${port}`]);
  await runHere(["init", "--dir", dir, "--protocol", protocol, ...hosts]);
  const nodes = await Promise.all([1, 2, 3].map((node) => startNode(dir, node)));
  const ask = (...words: string[]) => runHere([...words, "--config", join(dir, "client", "synod.yaml")]);
  await expect.poll(async () => (await ask("put", "a", "1")).code).toBe(0);
  if (problem === "no-quorum") {
    const revoking = await ask("certificate", "revoke", join(dir, "node3"), "--dir", dir);
    expect(revoking.stderr).toContain("only 2 of 3 members would run, but 3 must");
  }
  // A main that has started late may be left out, and then the other one must not fail.
  if (protocol === "cheap")
    await expect.poll(async () => (await ask("doctor")).stdout).not.toMatch(/\((no-tolerance|behind)\)/);
  await nodes[1]?.close();
  if (problem === "no-tolerance") await expect.poll(async () => (await ask("put", "a", "2")).code).toBe(0);
  await expect.poll(async () => (await ask("doctor")).stdout).toContain(`(${problem})`);
  await ask("certificate", "rotate", "trust", "--dir", dir);
  expect(await ask("certificate", "rotate", "sign", "--dir", dir)).toMatchObject({
    code: 1,
    stderr: expect.stringContaining("node 2 is not connected: nothing listens there"),
  });
  await nodes[0]?.close();
  await runHere(["certificate", "client", "billing", "--may", "read", "--dir", dir]);
  const revoked = await ask("certificate", "revoke", join(dir, "client-billing"), "--dir", dir);
  expect(revoked).toMatchObject({ code: 1, stderr: expect.stringContaining("no majority of the members has") });
});

test("the commands find a node that the configuration of the first client does not name", async () => {
  const dir = join(newFolder(), "D");
  const [first, second] = await freePorts(2);
  await runHere(["init", "--dir", dir, "--host", `1=127.0.0.1:${first}`]);
  await runHere(["certificate", "node", "2", "--host", `127.0.0.1:${second}`, "--dir", dir]);
  const [replaced] = await Promise.all([1, 2].map((node) => startNode(dir, node)));
  const replace = ["members", "replace", "1", "2", "--config", join(dir, "client", "synod.yaml")];
  const swapped = await runHere(replace.with(2, "2").with(3, "1"));
  expect(swapped).toMatchObject({ code: 1, stderr: expect.stringContaining("node 2 has never been a member") });
  await expect.poll(() => runHere(replace)).toMatchObject({ code: 0 });
  // The configuration names only node 1, which stops as soon as it has learned of its removal.
  const remove = (node: string) =>
    runHere(["members", "remove", node, ...replace.slice(4), "--endpoints", `127.0.0.1:${second}`]);
  expect(await remove("33")).toMatchObject({ code: 1, stderr: expect.stringContaining("never been a member") });
  expect(await remove("1")).toMatchObject({ code: 0 });
  await replaced?.close();
  // The key is often kept on another machine.
  rmSync(join(dir, "authority", "key.pem"));
  expect(await runHere(["certificate", "list", "--dir", dir])).toMatchObject({
    code: 0,
    stdout: expect.stringContaining("node 2"),
  });
});

test("commands that run at the same time each record their node", async () => {
  const dir = join(newFolder(), "D");
  await runHere(["init", "--dir", dir]);
  const hosts = [4, 5, 6].map((node) => `10.0.0.${node}`);
  const add = (host: string, index: number) =>
    new Program("certificate", "node", String(4 + index), "--host", host, "--dir", dir).ended;
  expect(await Promise.all(hosts.map(add))).toMatchObject(hosts.map(() => ({ code: 0 })));
  const recorded = readFileSync(join(dir, "authority", "cluster.yaml"), "utf8");
  expect(hosts.filter((host) => recorded.includes(host))).toEqual(hosts);
});
