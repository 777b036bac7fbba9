/** One instance of the example shop with its provider, `synod console` for it, and a real Chromium. */
import { spawn, type ChildProcess } from "node:child_process";
import { createHash, randomUUID } from "node:crypto";
import { once } from "node:events";
import { mkdtemp, rm, writeFile } from "node:fs/promises";
import { createServer } from "node:http";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { createInterface } from "node:readline";
import { connect } from "@synod/client";
import { keysFromSecret } from "@synod/node";
import { freePorts } from "@synod/transports/network";
import { chromium } from "playwright-core";

export const root = join(import.meta.dirname, "../../..");

/** @param statusOf the provider's answer to a path such as /charge/ada */
export async function openShop(statusOf: (path: string) => number, service = "examples/08-service/service.ts") {
  const dir = await mkdtemp(join(tmpdir(), "synod-console-"));
  const [providerPort, shopPort, peerPort] = await freePorts(3);
  const peer = `127.0.0.1:${peerPort}`;
  const secret = randomUUID();
  const readerToken = randomUUID();
  const provider = createServer(({ url = "/" }, response) => response.writeHead(statusOf(url)).end("accepted"));
  provider.listen(providerPort, "127.0.0.1");

  const children: ChildProcess[] = [];
  const start = async (words: readonly string[], env: Readonly<Record<string, string>>) => {
    const child = spawn(process.execPath, words, { cwd: dir, env: { ...process.env, ...env } });
    children.push(child);
    let log = "";
    child.stderr.on("data", (data) => (log += String(data)));
    const line = await new Promise<string>((resolve, reject) => {
      createInterface(child.stdout).once("line", resolve);
      child.once("close", () => reject(new Error(`${words.join(" ")} has ended: ${log}`)));
    });
    return { child, line };
  };
  const startConsole = async (env: Readonly<Record<string, string>>, ...flags: readonly string[]): Promise<string> => {
    const { line } = await start(
      [join(root, "apps/synod/bin/synod.js"), "console", "--endpoints", peer, ...flags],
      env,
    );
    return /http:\S+/.exec(line)?.[0] ?? line;
  };

  const sha256 = createHash("sha256").update(readerToken).digest("hex");
  await writeFile(
    join(dir, "node.yaml"),
    JSON.stringify({ clients: { tokens: [{ name: "reader", may: "read", sha256 }] } }),
  );
  const [{ child: instance }, browser] = await Promise.all([
    start([join(root, service), String(shopPort), `http://127.0.0.1:${providerPort}`], {
      ...{ SYNOD_PEERS: peer, SYNOD_LISTEN: peer, SYNOD_OBSERVE: "127.0.0.1:0" },
      ...{ SYNOD_SECRET: secret, SYNOD_DATA: "data", SYNOD_CONFIG: "node.yaml" },
    }),
    chromium.launch({
      executablePath: process.env["CHROMIUM"] ?? "/usr/bin/chromium",
      args: ["--no-sandbox", "--disable-gpu", "--disable-gpu-compositing", "--disable-software-rasterizer"],
    }),
  ]);
  const [link, cluster] = await Promise.all([
    startConsole({ SYNOD_SECRET: secret }),
    connect({ endpoints: [peer], tls: keysFromSecret(secret), deadlineMs: 60_000 }),
  ]);

  return {
    ...{ link, cluster, browser, instance },
    startReader: () => startConsole({ SYNOD_TOKEN: readerToken }, "--authority", "data/tls/authority.pem"),
    post: async (path: string) => (await fetch(`http://127.0.0.1:${shopPort}${path}`, { method: "POST" })).text(),
    async close(): Promise<void> {
      await Promise.all([browser.close(), cluster.close()]);
      await Promise.all(children.filter((child) => child.kill("SIGKILL")).map((child) => once(child, "exit")));
      provider.close().closeAllConnections();
      await rm(dir, { recursive: true });
    },
  };
}
