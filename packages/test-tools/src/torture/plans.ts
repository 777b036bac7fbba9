/** The two ways to begin a cluster: folders from `synod init`, or peers with a secret. */
import type { ConnectOptions } from "@synod/client";
import { keysFromSecret, loadClientConfig } from "@synod/node";
import { initCluster } from "@synod/node/init";
import * as Effect from "effect/Effect";
import { randomUUID } from "node:crypto";
import { mkdir, writeFile } from "node:fs/promises";
import { join } from "node:path";
import type { ProgramError } from "@synod/cli/failure";
import { asProgramError, attempt } from "./attempt.ts";
import type { MachineNode } from "./machine.ts";
import type { NodeAddress } from "./network/network.ts";

interface Plan {
  /** One for each address. */
  readonly tenants: readonly MachineNode[];
  readonly client: ConnectOptions;
}

export function planNodes(dir: string, addresses: readonly NodeAddress[]): Effect.Effect<Plan, ProgramError> {
  return Effect.gen(function* () {
    const hosts = new Map(addresses.map(({ host }, index) => [index + 1, host]));
    const made = yield* Effect.scoped(initCluster({ dir, hosts }));
    return {
      tenants: addresses.flatMap((address, index) => {
        const node = made.nodes[index];
        return node === undefined ? [] : [configured(node, address)];
      }),
      client: yield* loadClientConfig({ file: join(made.client, "synod.yaml"), environment: {} }),
    };
  }).pipe(Effect.mapError(asProgramError));
}

/** A node whose folder has its configuration. */
export function configured(
  { node, folder }: Pick<MachineNode, "node" | "folder">,
  { flags, etcd }: NodeAddress,
): MachineNode {
  return { node, folder, flags: ["--config", join(folder, "node.yaml"), ...flags], etcd };
}

export function planPeers(dir: string, addresses: readonly NodeAddress[]): Effect.Effect<Plan, ProgramError> {
  return attempt(async () => {
    const secret = randomUUID();
    const secretFile = join(dir, "secret");
    const endpoints = addresses.map(({ host }) => (host.includes(":") ? host : `${host}:4400`));
    const tenants = addresses.map(({ flags, etcd }, index) => {
      const folder = join(dir, `peer${index + 1}`);
      const own = ["--peers", endpoints.join(), "--secret-file", secretFile, "--data", join(folder, "data")];
      return { node: index + 1, folder, flags: [...own, ...flags], etcd };
    });
    // Fails for the folder of an earlier run, whose data would contradict the new history.
    await mkdir(dir);
    for (const { folder } of tenants) await mkdir(folder);
    await writeFile(secretFile, secret, { mode: 0o600 });
    return { tenants, client: { endpoints, tls: keysFromSecret(secret) } };
  });
}
