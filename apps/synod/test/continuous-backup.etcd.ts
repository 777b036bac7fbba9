/** The continuous backup in a real S3 server, `rclone serve s3`, which `.ci/etcd` installs. */
import { freePorts } from "@synod/transports/network";
import { spawn } from "node:child_process";
import { once } from "node:events";
import { globSync, mkdirSync, rmSync } from "node:fs";
import { join, relative } from "node:path";
import { expect, onTestFinished, test, vi } from "vitest";
import { openArchive, removeOldFiles } from "@synod/node/internal";
import { backedUpNode } from "./backed-up-node.ts";
import { patiently } from "./peers.ts";
import { newFolder } from "./program.ts";
import { runHere } from "./run-here.ts";

const accessKey = "tester";
const secretKey = "a-secret-of-the-test";

/** Returns a function that ends the server. */
async function serve(folder: string, port: number): Promise<() => Promise<void>> {
  const flags = ["--addr", `127.0.0.1:${port}`, "--auth-key", `${accessKey},${secretKey}`, "--dir-cache-time", "1s"];
  const own = ["--config", join(newFolder(), "rclone.conf"), "--cache-dir", newFolder()];
  const server = spawn("rclone", ["serve", "s3", folder, ...flags, ...own], { stdio: "ignore" });
  await once(server, "spawn");
  const end = async (): Promise<void> => void (server.kill("SIGKILL") && (await once(server, "close")));
  onTestFinished(end);
  await vi.waitFor(() => fetch(`http://127.0.0.1:${port}`), patiently);
  return end;
}

test(
  "a backup in a bucket survives an outage, is verified and restored, and loses its old files",
  { timeout: 300_000 },
  async () => {
    const folder = newFolder();
    const [port = 0] = await freePorts(1);
    mkdirSync(join(folder, "backups"));
    const end = await serve(folder, port);
    vi.stubEnv("AWS_ACCESS_KEY_ID", accessKey);
    vi.stubEnv("AWS_SECRET_ACCESS_KEY", secretKey);
    onTestFinished(() => void vi.unstubAllEnvs());
    const endpoint = `http://127.0.0.1:${port}`;
    const flags = { backup: "s3://backups/my team/synod/", "backup-endpoint": endpoint };
    const world = await backedUpNode({ ...flags, "backup-buffer-bytes": String(2 ** 20) });
    const { client, node, restored } = world;
    const backup = (...words: string[]) => runHere(["backup", ...words, ...world.words]);
    await client.put("city", "Vienna");
    const first = await world.backedUp();

    // Each outage is longer than the buffer, so a snapshot of several parts follows.
    for (let outage = 0, stop = end; outage < 2; outage++) {
      await stop();
      for (let count = 0; count < 6; count++) await client.put(`large/${outage}/${count}`, "x".repeat(500_000));
      await vi.waitFor(async () => expect((await node.status()).backup?.failure).toContain(endpoint), patiently);
      stop = await serve(folder, port);
      await world.backedUp();
    }
    await client.put("city", "Graz");
    await world.backedUp();
    expect(await restored({ revision: first }, "city")).toEqual(["Vienna"]);
    await vi.waitFor(async () => expect(await backup("verify")).toMatchObject({ code: 0 }), {
      ...patiently,
      interval: 1000,
    });
    await node.close();

    expect((await world.spans()).length).toBeGreaterThan(2);
    await removeOldFiles(await openArchive(world.backup), Date.now(), 0, Infinity);
    expect(await world.spans()).toHaveLength(2);
    expect(globSync(join(folder, "**/*-s1.log"))).toEqual([]);
    expect(await restored({}, "city", "large/1/5")).toEqual(["Graz", "x".repeat(500_000)]);

    const part = globSync(join(folder, "**/000001.part")).sort().at(-1) ?? expect.unreachable();
    rmSync(part);
    const missing = `s3://${relative(folder, part)} is missing`;
    await vi.waitFor(async () => expect((await backup("verify")).stderr).toContain(missing), patiently);
    const other = await runHere(["backup", "list", "--backup", "s3://other", "--backup-endpoint", endpoint]);
    expect(other.stderr).toContain("there is no such bucket");
    vi.stubEnv("AWS_SECRET_ACCESS_KEY", "another secret");
    expect((await backup("list")).stderr).toContain("check AWS_ACCESS_KEY_ID, AWS_SECRET_ACCESS_KEY");
  },
);
