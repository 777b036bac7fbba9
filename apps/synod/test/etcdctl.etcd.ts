/**
 * Tests a node that also serves clients of etcd, with certificates from `synod init`, and `synod export` and `import`.
 */
import { freePorts } from "@synod/transports/network";
import { execFile } from "node:child_process";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { promisify } from "node:util";
import { expect, test, vi } from "vitest";
import { newFolder, Program } from "./program.ts";
import { runHere } from "./run-here.ts";

/** Runs `etcdctl` and returns its output. The time limit allows for a busy machine. */
async function etcdctl(...words: readonly string[]): Promise<string> {
  const env = { ...process.env, ETCDCTL_API: "3", ETCDCTL_DIAL_TIMEOUT: "60s", ETCDCTL_COMMAND_TIMEOUT: "60s" };
  const { stdout } = await promisify(execFile)("etcdctl", words, { env });
  return stdout;
}

test("etcdctl works with the certificates of the cluster, and the store is exported and imported", async () => {
  const folder = newFolder();
  const [port, etcdPort] = await freePorts(2);
  expect(await runHere(["init", "--dir", folder, "--host", `1=127.0.0.1:${port}`])).toMatchObject({ code: 0 });
  expect(await runHere(["certificate", "client", "viewer", "--may", "read", "--dir", folder])).toMatchObject({
    code: 0,
  });
  const config = join(folder, "node1", "node.yaml");
  const node = new Program("node", "--config", config, "--observe", "127.0.0.1:0", "--etcd", `127.0.0.1:${etcdPort}`);
  await node.noticed(/clients of etcd are served at https/);
  const client = ["--config", join(folder, "client", "synod.yaml")];
  const as = (name: string): readonly string[] => [
    `--endpoints=https://127.0.0.1:${etcdPort}`,
    ...Object.entries({ cacert: "authority", cert: "certificate", key: "key" }).map(
      ([flag, file]) => `--${flag}=${join(folder, name, `${file}.pem`)}`,
    ),
  ];

  expect(await etcdctl(...as("client"), "put", "city", "Vienna")).toBe("OK\n");
  expect(await runHere(["get", "city", ...client])).toMatchObject({ stdout: "Vienna\n" });
  expect(await etcdctl(...as("client-viewer"), "get", "city")).toBe("city\nVienna\n");
  await expect(etcdctl(...as("client-viewer"), "put", "city", "Graz")).rejects.toThrow("permission denied");
  await expect(etcdctl(...as("client-viewer"), "snapshot", "save", join(folder, "no.db"))).rejects.toThrow(
    "permission denied",
  );
  expect(await etcdctl(...as("client"), "member", "list")).toContain(
    `node1, https://127.0.0.1:${port}, https://127.0.0.1:${etcdPort}, false`,
  );

  const snapshot = join(folder, "etcd.db");
  const exported = await runHere(["export", "--to-etcd", snapshot, ...client]);
  expect(exported).toMatchObject({ code: 0, stdout: expect.stringMatching(/^wrote .*etcd\.db: 1 keys/), stderr: "" });
  expect(JSON.parse(await etcdctl("snapshot", "status", snapshot, "-w", "json"))).toMatchObject({ revision: 2 });
  await runHere(["delete", "city", ...client]);
  const imported = await runHere(["import", "--from-etcd", snapshot, "--json", ...client]);
  expect(JSON.parse(imported.stdout)).toEqual({ keys: 1, leases: 0, users: 0, revision: 2 });
  expect(await runHere(["get", "city", ...client])).toMatchObject({ stdout: "Vienna\n" });

  writeFileSync(snapshot, "no snapshot");
  const refused = await runHere(["import", "--from-etcd", snapshot, ...client]);
  expect(refused).toMatchObject({ code: 1, stderr: expect.stringContaining("does not begin like an etcd database") });
});

test("two machines and a witness serve clients of etcd while either machine is down, and listings name the witness", async () => {
  const folder = newFolder();
  const ports = await freePorts(5);
  const hosts = [1, 2, 3].flatMap((node) => ["--host", `${node}=127.0.0.1:${ports[node - 1]}`]);
  const made = await runHere(["init", "--protocol", "cheap", "--dir", folder, ...hosts]);
  expect(made.stdout).toContain("node 3, the witness");
  const etcdOf = (node: number): string => `127.0.0.1:${ports[node + 2]}`;
  const start = async (node: number): Promise<Program> => {
    const etcd = node === 3 ? [] : ["--etcd", etcdOf(node), "--etcd-tls", "plain"];
    const program = new Program(
      "node",
      "--config",
      join(folder, `node${node}`, "node.yaml"),
      "--observe",
      "127.0.0.1:0",
      ...etcd,
    );
    await program.noticed(node === 3 ? /runs at/ : /clients of etcd are served/);
    return program;
  };
  const at = (node: number, ...words: readonly string[]): Promise<string> =>
    vi.waitFor(() => etcdctl(`--endpoints=${etcdOf(node)}`, ...words), { timeout: 60_000 });
  const client = ["--config", join(folder, "client", "synod.yaml")];
  const members = async (): Promise<string> => (await runHere(["members", ...client])).stdout;
  // The leader removes a machine that is slow for a moment, so each kill follows directly on this check.
  const bothCanTakeOver = (): Promise<void> =>
    vi.waitFor(async () => expect(await members()).toMatch(/^1 .* (leads|follows)\n2 .* (leads|follows)$/m), {
      timeout: 60_000,
    });
  const [first, second] = await Promise.all([start(1), start(2), start(3)]);

  await at(1, "put", "city", "Vienna");
  expect(await at(2, "member", "list")).toContain("node3-witness");
  expect(await members()).toMatch(/^3 .* is the witness$/m);
  expect((await runHere(["status", ...client])).stdout).toContain("witness: node 3");

  await bothCanTakeOver();
  await first.signal("SIGKILL");
  expect(await at(2, "put", "city", "Graz", "--prev-kv")).toContain("OK");
  await vi.waitFor(async () => expect(await members()).not.toMatch(/^1 /m), { timeout: 60_000 });
  await start(1);
  await at(2, "put", "city", "Linz");
  await bothCanTakeOver();
  await second.signal("SIGKILL");
  expect(await at(1, "get", "city")).toBe("city\nLinz\n");
}, 300_000);
