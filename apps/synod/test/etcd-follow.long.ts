/** `synod import`, its `--follow` and `synod export`, with a cluster that serves etcd's protocol in the place of etcd. */
import { EtcdConnection } from "@synod/etcd";
import { freePorts } from "@synod/transports/network";
import { once } from "node:events";
import { cpSync, readdirSync, rmSync } from "node:fs";
import { createServer } from "node:http2";
import { createServer as createTcpServer } from "node:net";
import { join } from "node:path";
import { expect, onTestFinished, test, vi } from "vitest";
import { newFolder, Program } from "./program.ts";
import { runHere } from "./run-here.ts";

/** Starts a cluster of one node, and returns the flags for its clients. */
async function startNode(port: number | undefined, etcdPort: number | undefined): Promise<readonly string[]> {
  return (await startedNode(port, etcdPort)).client;
}

async function startedNode(port: number | undefined, etcdPort: number | undefined) {
  const folder = newFolder();
  expect(await runHere(["init", "--dir", folder, "--host", `1=127.0.0.1:${port}`])).toMatchObject({ code: 0 });
  const flags = ["--observe", "127.0.0.1:0", "--etcd", `127.0.0.1:${etcdPort}`, "--etcd-tls", "plain"];
  const node = new Program("node", "--config", join(folder, "node1", "node.yaml"), ...flags);
  await node.noticed(/clients of etcd are served at/);
  return { node, client: ["--config", join(folder, "client", "synod.yaml")] };
}

test("it reports how far it is, and copies the last changes when it is stopped", async () => {
  const [one, other, etcdPort, otherEtcdPort] = await freePorts(4);
  const source = await startNode(one, etcdPort);
  const target = await startNode(other, otherEtcdPort);
  await runHere(["put", "city", "Vienna", ...source]);
  const following = new Program("import", "--from-etcd", `127.0.0.1:${etcdPort}`, "--follow", "--json", ...target);
  expect(JSON.parse(await following.line())).toEqual({ revision: 2, behind: 0, stopped: false });
  await runHere(["put", "city", "Graz", ...source]);
  const { code, stderr } = await following.signal("SIGINT");
  expect({ code, stderr }).toEqual({ code: 130, stderr: expect.stringMatching(/^caught up at revision 2;.*\n$/) });
  expect(JSON.parse(following.rest().at(-1) ?? "")).toEqual({ revision: 3, behind: 0, stopped: true });
  expect(await runHere(["get", "city", ...target])).toMatchObject({ stdout: "Graz\n" });
});

test("it fails if it is stopped while it cannot ask etcd for the last changes", async () => {
  const [one, other, etcdPort, otherEtcdPort] = await freePorts(4);
  const source = await startedNode(one, etcdPort);
  const target = await startNode(other, otherEtcdPort);
  const following = new Program("import", "--from-etcd", `127.0.0.1:${etcdPort}`, "--follow", ...target);
  await following.noticed(/caught up/);
  await source.node.signal("SIGKILL");
  await following.noticed(/lost etcd/);
  const { code, stdout, stderr } = await following.signal("SIGTERM");
  expect({ code, stdout }).toEqual({ code: 1, stdout: expect.stringMatching(/but etcd may have later changes\n$/) });
  expect(stderr).toMatch(/^caught up.*\nlost etcd.*\n$/);
});

test("it fails if a recovery has lost copied changes, also if etcd has had no change since", async () => {
  const [one, other, etcdPort] = await freePorts(3);
  const source = await startNode(one, etcdPort);
  const folder = newFolder();
  const copy = newFolder();
  await runHere(["init", "--dir", folder, "--host", `1=127.0.0.1:${other}`]);
  const home = join(folder, "node1");
  const target = ["--config", join(folder, "client", "synod.yaml")];
  const start = () => new Program("node", "--config", join(home, "node.yaml"), "--observe", "127.0.0.1:0");
  let node = start();
  await node.noticed(/runs at/);
  const following = new Program("import", "--from-etcd", `127.0.0.1:${etcdPort}`, "--follow", ...target);
  await following.noticed(/caught up/);
  await node.signal("SIGTERM");
  cpSync(home, copy, { recursive: true });
  node = start();
  await runHere(["put", "city", "Graz", ...source]);
  await expect.poll(() => runHere(["get", "city", ...target]), { timeout: 20_000 }).toMatchObject({ stdout: "Graz\n" });
  await node.signal("SIGTERM");
  rmSync(home, { recursive: true });
  cpSync(copy, home, { recursive: true });
  expect(await runHere(["recover", "--dir", folder])).toMatchObject({ code: 0 });
  await start().noticed(/runs at/);
  expect(await following.signal("SIGINT")).toMatchObject({ code: 1, stderr: expect.stringContaining("has lost") });
});

test("it fails if it is stopped before it has reached the cluster", async () => {
  const [port, etcdPort] = await freePorts(2);
  await using silent = createTcpServer((socket) => socket.resume()).listen(port, "127.0.0.1");
  const folder = newFolder();
  await runHere(["init", "--dir", folder, "--host", `1=127.0.0.1:${port}`]);
  const config = join(folder, "client", "synod.yaml");
  const following = new Program("import", "--from-etcd", `127.0.0.1:${etcdPort}`, "--follow", "--config", config);
  await once(silent, "connection");
  expect(await following.signal("SIGTERM")).toEqual({
    code: 1,
    stdout: "",
    stderr: expect.stringContaining("nothing was copied"),
  });
});

test("without --follow, it asks for the snapshot only after a linearizable read has been answered", async () => {
  const [port, etcdPort] = await freePorts(2);
  const target = await startNode(port, etcdPort);
  const call = vi.spyOn(EtcdConnection.prototype, "call");
  let answered: readonly string[] = [];
  const realStream = EtcdConnection.prototype.stream;
  const stream = vi.spyOn(EtcdConnection.prototype, "stream");
  onTestFinished(() => [call, stream].forEach((spy) => spy.mockRestore()));
  stream.mockImplementation(function (this: EtcdConnection, ...given) {
    if (given[0].endsWith("/Snapshot"))
      answered = call.mock.calls.flatMap(([path], at) =>
        call.mock.settledResults[at]?.type === "fulfilled" ? [path] : [],
      );
    return Reflect.apply(realStream, this, given);
  });
  expect(await runHere(["import", "--from-etcd", `127.0.0.1:${etcdPort}`, ...target])).toMatchObject({ code: 0 });
  expect(answered).toContain("/etcdserverpb.KV/Range");

  // The download fails like this when the file cannot be written.
  stream.mockImplementation(function (this: EtcdConnection, ...given) {
    if (!given[0].endsWith("/Snapshot")) return Reflect.apply(realStream, this, given);
    throw Object.assign(new Error("no space left on device"), { code: "ENOSPC" });
  });
  const { stderr } = await runHere(["import", "--from-etcd", `127.0.0.1:${etcdPort}`, ...target]);
  expect(stderr).toMatch(/has no room for the snapshot of .* TMPDIR/);
});

test("with and without --follow, it passes over a first endpoint that has no majority", async () => {
  const [one, other, etcdPort, otherEtcdPort, cutOffPort] = await freePorts(5);
  const source = await startNode(one, etcdPort);
  const target = await startNode(other, otherEtcdPort);
  // Such a member tells its status, and answers other calls with Unavailable.
  const cutOff = createServer(({ url }, response) => {
    response.addTrailers({ "grpc-status": url.endsWith("/Status") ? "0" : "14" });
    response.end(Buffer.alloc(url.endsWith("/Status") ? 5 : 0));
  }).listen(cutOffPort, "127.0.0.1");
  onTestFinished(() => void cutOff.close());
  await once(cutOff, "listening");
  const command = ["import", "--from-etcd", `127.0.0.1:${cutOffPort},127.0.0.1:${etcdPort}`, ...target];
  await runHere(["put", "city", "Vienna", ...source]);
  expect(await runHere(command)).toMatchObject({ code: 0 });
  expect(await runHere(["get", "city", ...target])).toMatchObject({ stdout: "Vienna\n" });
  const following = new Program(...command, "--follow", "--json");
  expect(JSON.parse(await following.line())).toEqual({ revision: 2, behind: 0, stopped: false });
});

test.each([[[]], [["--follow"]]])("a killed import %j leaves nothing in the temporary folder", async (flags) => {
  const [port, etcdPort, stalledPort] = await freePorts(3);
  const target = await startNode(port, etcdPort);
  const isDownloading = Promise.withResolvers<void>();
  const stalled = createServer(({ url }, response) => {
    if (url.endsWith("/Snapshot")) return isDownloading.resolve();
    response.addTrailers({ "grpc-status": "0" });
    response.end(Buffer.alloc(5));
  }).listen(stalledPort, "127.0.0.1");
  onTestFinished(() => void stalled.close());
  await once(stalled, "listening");
  const folder = newFolder();
  vi.stubEnv("TMPDIR", folder);
  const importing = new Program("import", "--from-etcd", `127.0.0.1:${stalledPort}`, ...flags, ...target);
  vi.unstubAllEnvs();
  await isDownloading.promise;
  await importing.signal("SIGKILL");
  expect(readdirSync(folder).filter((name) => name.startsWith("synod"))).toEqual([]);
});

test("it refuses a file", async () => {
  const refused = await runHere(["import", "--from-etcd", "saved.db", "--follow"]);
  expect(refused).toMatchObject({ code: 1, stderr: expect.stringContaining("--follow needs the endpoints") });
});

test("a repeated export names the users whose password an earlier one has replaced", async () => {
  const [one, other, etcdPort, otherEtcdPort] = await freePorts(4);
  const source = await startNode(one, etcdPort);
  await startNode(other, otherEtcdPort);
  for (const user of [
    { name: "app", password: "secret" },
    { name: "probe", options: { no_password: true } },
  ]) {
    const added = await fetch(`http://127.0.0.1:${etcdPort}/v3/auth/user/add`, {
      method: "POST",
      body: JSON.stringify(user),
    });
    expect(added.status).toBe(200);
  }
  const command = ["export", "--to-etcd", `127.0.0.1:${otherEtcdPort}`, ...source];
  const advice = expect.stringMatching(/etcdctl user passwd app\n$/);
  expect(await runHere(command)).toEqual({ code: 0, stdout: advice, stderr: "" });
  const repeated = await new Program(...command).ended;
  expect(repeated).toEqual({ code: 0, stdout: expect.not.stringContaining("passwd"), stderr: advice });
});
