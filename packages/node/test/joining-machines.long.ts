import { connect } from "@synod/client";
import type { MachineDefinition } from "@synod/machines";
import { loadClientConfigPromise, loadNodeConfigPromise, Node } from "@synod/node";
import { addNode, initCluster } from "@synod/node/init";
import { freePorts } from "@synod/transports/network";
import * as Effect from "effect/Effect";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { account, upgraded } from "./accounts.ts";
import { newFolder } from "./folders.ts";
import { newest } from "./newest-account.ts";
import { changed, patient, soon } from "./patience.ts";

async function start(folder: string, machine: MachineDefinition): Promise<Node> {
  const flags = { observe: "127.0.0.1:0" };
  const config = await loadNodeConfigPromise({ file: join(folder, "node.yaml"), environment: {}, flags });
  const node = await Node.start(config, { machines: [machine], onNotice: () => undefined });
  onTestFinished(() => node.close());
  return node;
}

test("a node that joins needs only the newest version of a machine", async () => {
  const [one, two] = await freePorts(2);
  const dir = join(newFolder(), "nodes");
  const { nodes, client } = await Effect.runPromise(
    Effect.scoped(initCluster({ dir, hosts: new Map([[1, `127.0.0.1:${one}`]]) })),
  );
  const folder = nodes[0]?.folder ?? "";
  const first = await start(folder, account);
  const settings = await loadClientConfigPromise({ file: join(client, "synod.yaml"), environment: {} });
  await using cluster = await connect({ ...settings, deadlineMs: soon.timeout });
  const bank = cluster.clientOf(account);
  expect(await bank.pay(100)).toBe(100);
  await first.close();
  await start(folder, upgraded);
  await expect.poll(() => bank.version(), soon).toBe(2);
  expect(await bank.pay(10)).toBe(109);

  const joining = await Effect.runPromise(addNode(dir, 2, `127.0.0.1:${two}`));
  await start(joining.folder, newest);
  await changed(() => cluster.add(2, patient));
  await changed(() => cluster.remove(1, patient));
  expect(await bank.pay(10)).toBe(118);
});
