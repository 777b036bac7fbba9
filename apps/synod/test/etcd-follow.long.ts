/** `synod import --follow`, with a cluster that serves etcd's protocol in the place of etcd. */
import { freePorts } from "@synod/transports/network";
import { join } from "node:path";
import { expect, test } from "vitest";
import { newFolder, Program } from "./program.ts";
import { runHere } from "./run-here.ts";

/** Starts a cluster of one node, and returns the flags for its clients. */
async function startNode(port: number | undefined, etcdPort: number | undefined): Promise<readonly string[]> {
  const folder = newFolder();
  expect(await runHere(["init", "--dir", folder, "--host", `1=127.0.0.1:${port}`])).toMatchObject({ code: 0 });
  const flags = ["--observe", "127.0.0.1:0", "--etcd", `127.0.0.1:${etcdPort}`, "--etcd-tls", "plain"];
  const node = new Program("node", "--config", join(folder, "node1", "node.yaml"), ...flags);
  await node.noticed(/clients of etcd are served at/);
  return ["--config", join(folder, "client", "synod.yaml")];
}

test("it reports how far it is, and copies the last changes when it is stopped", async () => {
  const [one, other, etcdPort, otherEtcdPort] = await freePorts(4);
  const [source, target] = [await startNode(one, etcdPort), await startNode(other, otherEtcdPort)];
  await runHere(["put", "city", "Vienna", ...source]);
  const following = new Program("import", "--from-etcd", `127.0.0.1:${etcdPort}`, "--follow", "--json", ...target);
  expect(JSON.parse(await following.line())).toEqual({ revision: 2, behind: 0, stopped: false });
  await runHere(["put", "city", "Graz", ...source]);
  const { code, stderr } = await following.signal("SIGINT");
  expect({ code, stderr }).toEqual({ code: 130, stderr: expect.stringMatching(/^caught up at revision 2;.*\n$/) });
  expect(JSON.parse(following.rest().at(-1) ?? "")).toEqual({ revision: 3, behind: 0, stopped: true });
  expect(await runHere(["get", "city", ...target])).toMatchObject({ stdout: "Graz\n" });
});

test("it refuses a file", async () => {
  const refused = await runHere(["import", "--from-etcd", "saved.db", "--follow"]);
  expect(refused).toMatchObject({ code: 1, stderr: expect.stringContaining("--follow needs the endpoints") });
});
