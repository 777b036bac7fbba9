/** The server for clients of etcd runs in the thread of its node's roles, and starts again with them. */
import { runPromise, Supervisor, startService } from "@synod/actors/internal";
import { loadNodeConfig, Node } from "@synod/node";
import { freePorts } from "@synod/transports/network";
import * as Effect from "effect/Effect";
import { join } from "node:path";
import { expect, onTestFinished, test, vi } from "vitest";
import { newFolder } from "./program.ts";
import { runHere } from "./run-here.ts";

async function startNode() {
  const [own = 0, port = 0] = await freePorts(2);
  const dir = join(newFolder(), "cluster");
  await runHere(["init", "--dir", dir, "--host", `1=127.0.0.1:${own}`]);
  const flags = { listen: `127.0.0.1:${own}`, observe: "127.0.0.1:0", etcd: `127.0.0.1:${port}`, "etcd-tls": "plain" };
  const config = await Effect.runPromise(loadNodeConfig({ file: join(dir, "node1", "node.yaml"), flags }));
  const notices: string[] = [];
  const tell = (notice: string): void => void notices.push(notice);
  const node = await Node.start(config, { onNotice: tell });
  onTestFinished(() => node.close());
  const served = (times: number) =>
    vi.waitFor(() => expect(notices.filter((each) => each.includes("are served at"))).toHaveLength(times), 60_000);
  const call = async (route: string, body: object): Promise<unknown> =>
    (await fetch(`http://127.0.0.1:${port}/v3/kv/${route}`, { method: "POST", body: JSON.stringify(body) })).json();
  await served(1);
  expect(await call("put", { key: "YQ==", value: "MQ==" })).toMatchObject({ header: { revision: "2" } });

  const script = new URL("./faulty-service.ts", import.meta.url).href;
  const faults = await startService<{ end(): void; setDiskFull(isFull: boolean): void }>({}, (own) =>
    runPromise(node.parts.supervisor.accept(own, script)),
  );
  return { ...faults, notices, served, call, port };
}

test("after the thread has ended, clients are served at the same address, and find their data", async () => {
  const { control, ended, notices, served, call } = await startNode();
  await Promise.race([control.end(), ended]);
  await served(2);
  expect(notices.join("\n")).toContain("ended unexpectedly");
  expect(await call("range", { key: "YQ==" })).toMatchObject({ kvs: [{ value: "MQ==" }] });
});

test("the server starts when files can be opened again", async () => {
  const failure = Effect.die(new Error("EMFILE: too many open files, open 'server-thread.js'"));
  const accept = vi.spyOn(Supervisor.prototype, "accept").mockReturnValueOnce(failure).mockReturnValueOnce(failure);
  onTestFinished(() => accept.mockRestore());
  const { notices } = await startNode();
  expect(notices.filter((each) => each.includes("EMFILE"))).toHaveLength(1);
});

test("a watch stays open while the disk is full, and gets the write when there is room again", async () => {
  const { control, notices, served, call, port } = await startNode();
  const body = JSON.stringify({ create_request: { key: "Yg==" } });
  const watch = (await fetch(`http://127.0.0.1:${port}/v3/watch`, { method: "POST", body })).body?.getReader();
  onTestFinished(() => watch?.cancel());
  const next = async (): Promise<string> => new TextDecoder().decode((await watch?.read())?.value);
  expect(await next()).toContain('"created":true');
  await control.setDiskFull(true);
  const put = call("put", { key: "Yg==", value: "Mg==" });
  await vi.waitFor(() => expect(notices.join("\n")).toContain("it is tried again until its disk works"), 60_000);
  await control.setDiskFull(false);
  await put;
  await vi.waitFor(
    async () => expect(await call("put", { key: "Yg==", value: "Mg==" })).toHaveProperty("header"),
    60_000,
  );
  expect(await next()).toContain('"value":"Mg=="');
  await served(1);
});
