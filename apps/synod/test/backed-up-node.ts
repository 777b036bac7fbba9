/** A cluster of one node in the process of the test, with a continuous backup. */
import { connect } from "@synod/client";
import { loadClientConfigPromise, loadNodeConfigPromise, Node, type NodeFlag } from "@synod/node";
import { initCluster } from "@synod/node/init";
import { openArchive, replay, spansOf, type Goal } from "@synod/node/internal";
import { encodeGet, readValue } from "@synod/store";
import { freePorts } from "@synod/transports/network";
import { ByteReader, ByteWriter } from "@synod/wire";
import * as Effect from "effect/Effect";
import { cpSync, rmSync } from "node:fs";
import { join } from "node:path";
import { expect, onTestFinished, vi } from "vitest";
import { patiently } from "./peers.ts";
import { newFolder } from "./program.ts";

type Source = Parameters<typeof openArchive>[0] & { readonly source?: string };

export async function backedUpNode(flags: Partial<Record<NodeFlag, string>>) {
  const dir = newFolder();
  const hosts = new Map([[1, `127.0.0.1:${(await freePorts(1))[0]}`]]);
  await Effect.runPromise(Effect.scoped(initCluster({ dir, hosts })));
  const file = join(dir, "node1", "node.yaml");
  const configWith = (more: typeof flags) =>
    loadNodeConfigPromise({ file, flags: { observe: "127.0.0.1:0", ...flags, ...more } });
  const config = await configWith({});
  const { backup = expect.unreachable(), machines } = config;
  const notices: string[] = [];
  const start = async (more: typeof flags = {}): Promise<Node> => {
    const started = await Node.start(await configWith(more), { onNotice: (notice) => notices.push(notice) });
    onTestFinished(() => started.close());
    return started;
  };
  const unused = join(newFolder(), "data");
  cpSync(config.data, unused, { recursive: true });
  const node = await start();
  const settings = await loadClientConfigPromise({ file: join(dir, "client", "synod.yaml") });
  const reach = async (endpoints = settings.endpoints) => {
    const reached = await connect({ ...settings, endpoints, deadlineMs: patiently.timeout });
    onTestFinished(() => reached.close());
    return reached;
  };
  const cluster = await reach();
  const client = cluster.client();
  const spans = async () => spansOf(await (await openArchive(backup)).catalog());
  const valuesIn = async (from: Source, goal: Goal, keys: readonly string[]) => {
    const { store } = await replay(await openArchive(from, from.source), { goal, machines });
    return keys.map((key) => {
      const query = new ByteWriter();
      const reply = new ByteWriter();
      encodeGet(query, key);
      store?.query(new ByteReader(query.view()), reply);
      return readValue(new ByteReader(reply.view()));
    });
  };
  return {
    ...{ dir, node, start, cluster, client, notices, spans, backup, reach },
    /** Starts the node, and stops it as soon as it serves. */
    async runOnce(more: typeof flags = {}): Promise<void> {
      await using _ = await start(more);
      await (await reach()).client().get("");
    },
    /** Replaces the data folder of the stopped node by the one from before its first start. */
    async empty(): Promise<void> {
      await cluster.close();
      rmSync(config.data, { recursive: true });
      cpSync(unused, config.data, { recursive: true });
    },
    /** Resolves with the present revision, when that can be restored. */
    async backedUp(): Promise<number> {
      const revision = (await client.revision()) - 1;
      await vi.waitFor(async () => expect((await spans()).at(-1)?.to.revision).toBe(revision), patiently);
      return revision;
    },
    /** The values of keys in a restored state. */
    restored: (goal: Goal, ...keys: readonly string[]) => valuesIn(backup, goal, keys),
    restoredFrom: (from: string | Source, ...keys: readonly string[]) =>
      valuesIn(typeof from === "string" ? { target: from } : from, {}, keys),
    /** The flags with which `synod backup` reads it. */
    words: Object.entries(flags).flatMap(([name, value]) => (/bytes$/.test(name) ? [] : [`--${name}`, value])),
  };
}
