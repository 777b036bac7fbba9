/** How tests use the till. This is apart from its code, so that the nodes do not load the client with it. */
import { jsonCodec, type RemoteCluster } from "@synod/client";
import { join } from "node:path";
import type { Command } from "./till.ts";

export const tillFlags = ["--machine-module", join(import.meta.dirname, "till.ts"), "--machine-factory", "newTill"];

export const tillOf = (cluster: RemoteCluster) => cluster.machineClient(jsonCodec<Command, number, null, number>());
