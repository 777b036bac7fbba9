import { importDefinitions } from "@synod/actors/internal";
import { lockFolder } from "@synod/storage/internal";
import { freePorts } from "@synod/transports/network";
import { once } from "node:events";
import { createServer } from "node:net";
import { expect, onTestFinished, test, vi } from "vitest";
import { joinCluster } from "../src/join.ts";
import { newFolder } from "./folders.ts";

async function optionsOfOnePeer() {
  const peers = `127.0.0.1:${(await freePorts(1))[0]}`;
  return { peers, listen: peers, secret: "the secret of this service", data: newFolder(), onNotice: () => undefined };
}

test("a misspelled setting is refused, because it may be the key of the backup", async () => {
  const joining = joinCluster({ ...(await optionsOfOnePeer()), settings: { backupKeyFile: "key" } as never });
  await expect(joining).rejects.toThrow("settings: there is no option backupKeyFile; did you mean backup-key-file?");
});

test.each([
  [{ settings: { tls: "plain" } }, "would protect nothing"],
  [{ data: undefined }, "data: expected a folder, got undefined"],
  [{ settings: { backup: "/backup", "backup-key-file": undefined as never } }, "the backup would not be encrypted"],
  [{ quotaBytes: 5 }, "quotaBytes: expected a whole number from 1048576"],
  [{ quorums: { phase1: 2, phase2: 1 } }, "expected a quorum of 1 to 1 acceptors"],
  [{ protocol: "fast" }, "protocol: peers run only multi"],
  [{ nodes: 3 }, "nodes: each instance runs one node"],
])("%j is refused", async (options, message) => {
  vi.stubEnv("SYNOD_DATA", newFolder());
  onTestFinished(() => void vi.unstubAllEnvs());
  await expect(joinCluster({ ...(await optionsOfOnePeer()), ...options })).rejects.toThrow(message);
});

test("the options of Cluster.start reach the node, and replace its settings", async () => {
  const settings = { observe: "127.0.0.1:0", "quota-bytes": String(2 ** 30) };
  await using cluster = await joinCluster({ ...(await optionsOfOnePeer()), settings, quotaBytes: 2 ** 20 });
  const client = cluster.client();
  const fill = async () => {
    for (const key of "abcdef") await client.put(key, new Uint8Array(2 ** 19));
  };
  await expect(fill()).rejects.toThrow("has reached its quota");
});

test("an address for clients of etcd that is in use is refused, and the peer stops", async () => {
  const [port] = await freePorts(1);
  await using other = createServer().listen(port, "127.0.0.1");
  await once(other, "listening");
  const options = await optionsOfOnePeer();
  const joining = joinCluster({ ...options, settings: { observe: "127.0.0.1:0", etcd: `127.0.0.1:${port}` } });
  await expect(joining).rejects.toThrow(`127.0.0.1:${port} is in use`);
  lockFolder(options.data).release();
});

test("synod recover and synod backup find the machine of a service, without its settings", async () => {
  const urlOf = (path: string): string => JSON.stringify(new URL(path, import.meta.url));
  const code = `import { defineMachine } from ${urlOf("../../machines/src/index.ts")};
    import { joinCluster } from ${urlOf("../src/join.ts")};
    export const shop = defineMachine(import.meta, { name: "shop", version: 1, initial: () => ({}), commands: {} });
    await joinCluster({ machines: [shop] });`;
  const url = `data:text/javascript,${encodeURIComponent(code)}`;
  expect(await importDefinitions([{ url }])).toMatchObject([{ name: "shop" }]);
  // The command itself must still be able to start Synod.
  await expect(joinCluster({ signal: AbortSignal.abort(new Error("reached")) })).rejects.toThrow("reached");
});
