/** Folders of nodes whose logs are written by hand. */
import { layout, type Entry } from "@synod/protocol/multi";
import { FileLog } from "@synod/storage";
import { ByteWriter, newCodec } from "@synod/wire";
import * as Effect from "effect/Effect";
import { join } from "node:path";
import { expect } from "vitest";
import { makeNodeFolder, type NodeConfig } from "../src/internal.ts";
import { newFolder } from "./folders.ts";

export const cluster = "6f1c1d4e-0b1a-8c8e-9a53-0a4f1e0f7b11";
// Nothing can listen at port 0.
export const place = { host: "127.0.0.1", port: 0 };

/** A node whose acceptor has logged these segments. */
export function nodeWith(node: number, ...segments: readonly (readonly Entry[])[]): Promise<NodeConfig> {
  return configuredNodeWith({ node }, ...segments);
}

export async function configuredNodeWith(
  settings: Partial<NodeConfig>,
  ...segments: readonly (readonly Entry[])[]
): Promise<NodeConfig> {
  const config: NodeConfig = {
    ...{ cluster, node: 1, data: join(newFolder(), "data"), joining: false, protocol: "multi", tls: "plain" },
    ...{ nodes: { 1: place, 2: place, 3: place }, listen: place, advertise: place, observe: place },
    clients: { tokens: [] },
    ...settings,
  };
  await Effect.runPromise(makeNodeFolder(config));
  const log = new FileLog(logOf(config), `${config.cluster} node ${config.node} acceptor`);
  log.recover(() => undefined);
  for (const [index, entries] of segments.entries()) {
    if (index > 0) log.rotate([]);
    for (const entry of entries) {
      const writer = new ByteWriter();
      newCodec(layout).encode(writer, entry);
      log.append(writer.view(), 0);
    }
  }
  log.sync((failure) => expect(failure).toBeUndefined());
  log.close();
  return config;
}

export const logOf = ({ data, node }: NodeConfig): string => join(data, `node-${node}`, "acceptor", "log");
