/** The data folders in which a recovered or restored cluster begins. */
import { mayPass } from "@synod/actors/internal";
import { ConfigurationError } from "@synod/calls/internal";
import type { RevokedKey } from "@synod/node-state/internal";
import { isFormer, type Membership } from "@synod/protocol/internal";
import { isThere, nodeFiles } from "@synod/storage/internal";
import type { TlsKeys } from "@synod/transports/network";
import * as Effect from "effect/Effect";
import { join, resolve } from "node:path";
import { checkCertificateFiles } from "../certificates/certificate-files.ts";
import { keysFromSecret } from "../certificates/secret.ts";
import { check, failWithAll } from "../config/faults.ts";
import { draftOf, loadNodeConfig, loadPeerConfig } from "../load-config/load-config.ts";
import type { NodeConfig, PeerConfig } from "../config/node-config.ts";
import { nodeFields } from "../load-config/node-schema.ts";
import { readSources, showCause, type Sources } from "../config/sources.ts";
import { readTextFile } from "../config/text-file.ts";
import { nodeVariables, type NodeFlag } from "../config/variables.ts";
import { readRevoked } from "../init/revoked-file.ts";
import { readNodeFoldersIn } from "../data-folder/node-folders.ts";

export type PeerTarget = Pick<PeerConfig, "data" | "machine" | "machines"> & Partial<Pick<PeerConfig, "peers" | "tls">>;

export type Target = Folders & {
  /** Keys that the new cluster must refuse, even if its state is from before they were revoked. */
  readonly revoked?: readonly RevokedKey[];
  /** The highest number that a member of the old cluster has had. By it, the new one knows which nodes were removed. */
  readonly highest?: number;
};

type Folders =
  /** Nodes from `synod init`, which keep their configuration and certificates. Exactly these become the members. */
  | { readonly nodes: readonly [NodeConfig, ...NodeConfig[]] }
  /** One peer, which begins as the only member. The others join it. */
  | { readonly peer: PeerTarget };

export interface TargetSources extends Omit<Sources<NodeFlag>, "file"> {
  /** A folder of `synod init`. Each of its nodes is taken. */
  readonly dir?: string | undefined;
  /** The configurations of nodes, or that of one peer. */
  readonly files?: readonly string[];
}

/** Takes the settings of `synod node`. For a peer, `data` is enough. */
export const loadTarget = Effect.fnUntraced(function* ({
  dir,
  files: named = [],
  ...given
}: TargetSources): Effect.fn.Return<Target, ConfigurationError> {
  const files = [...named, ...(dir === undefined ? [] : yield* filesIn(dir))];
  const sources = { ...given, file: files[0] };
  const { settings, misspelt } = readSources(sources, nodeVariables);
  if (files.length <= 1 && "peers" in settings.all) return { peer: yield* loadPeerConfig(sources) };
  if (files.length === 0 && !("cluster" in settings.all)) {
    if (!("data" in settings.all))
      return yield* refuse("name the new cluster: --dir or --config for nodes from synod init, or --data for a peer");
    const { sound, faults } = check(nodeFields, settings);
    const { data, machine, machines, tls } = draftOf(sound, settings);
    yield* failWithAll(data === undefined ? faults : misspelt);
    if (["cluster.json", "node.yaml", "node1"].some((name) => isThere(join(data ?? "", name))))
      return yield* refuse(`${data} does not belong to a peer; name nodes from synod init with --dir or --config`);
    return { peer: { data: data ?? "", machine, machines, ...(tls && { tls }) } };
  }
  const advice =
    dir === undefined ? "" : "; if that node was removed, name each member with --config in place of --dir";
  const load = (file: string | undefined) =>
    Effect.catch(loadNodeConfig({ ...given, file }), ({ message }) => refuse(message + advice));
  const first = yield* load(files[0]);
  const others = yield* Effect.forEach(files.slice(1), load);
  for (const [index, { cluster, node, data }] of others.entries()) {
    const earlier = [first, ...others.slice(0, index)];
    const file = files[index + 1];
    if (cluster !== first.cluster) return yield* refuse(`${file} belongs to another cluster than ${files[0]}`);
    if (earlier.some((each) => each.node === node)) return yield* refuse(`${file}: node ${node} is named twice`);
    if (earlier.some((each) => each.data === data))
      return yield* refuse(`${file}: another node has the data folder ${data} too; each needs its own on this machine`);
  }
  return { nodes: [first, ...others], revoked: dir === undefined ? [] : yield* readRevoked(dir) };
});

const filesIn = Effect.fnUntraced(function* (dir: string) {
  const names = yield* Effect.try({
    try: () => nodeFiles().list(dir),
    catch: (cause) => refuse(`${dir}: cannot be read: ${showCause(cause)}`),
  });
  const files = names
    .filter((name) => /^node\d+$/.test(name))
    .toSorted((one, other) => one.localeCompare(other, "en", { numeric: true }))
    .map((name) => resolve(dir, name, "node.yaml"));
  return files.length > 0 ? files : yield* refuse(`${dir}: expected the folders node1, node2, ... from synod init`);
});

/** The settings that all nodes of the target share. */
export function settingsOf(target: Target): PeerTarget | NodeConfig {
  return "peer" in target ? target.peer : target.nodes[0];
}

export function foldersOf(target: Target): readonly string[] {
  return "peer" in target ? [target.peer.data] : target.nodes.map(({ data }) => data);
}

/** Keys with which to call other nodes. Without its settings, a peer has those that it made at its last start. */
export function keysOf(target: Target): TlsKeys | undefined {
  const { tls, data } = settingsOf(target);
  if (tls === "plain") return undefined;
  if (tls !== undefined && !("key" in tls))
    return keysFromSecret("secret" in tls ? tls.secret : readTextFile(tls.secretFile));
  const made = (name: string): string => join(data, "tls", `${name}.pem`);
  const files = tls ?? { authority: made("authority"), certificate: made("certificate"), key: made("key") };
  const { texts, faults } = checkCertificateFiles(files);
  // Without keys, a node that still runs would not be found.
  for (const [, fault, cause] of faults) if (mayPass(cause)) throw new Error(fault, { cause });
  return faults.length > 0 ? undefined : { ...texts, authority: texts.authority ?? "" };
}

function refuse(message: string): ConfigurationError {
  return new ConfigurationError({ message });
}

/** A folder of `synod init` still has the folders of nodes that were removed from the cluster. */
export function withoutRemoved(target: Target, membership: Membership): Target {
  if ("peer" in target) return target;
  const [first, ...others] = target.nodes.filter(({ node }) => !isFormer(membership, node));
  return first === undefined ? target : { ...target, nodes: [first, ...others], highest: membership.highest };
}

/** The name that the new cluster gets; undefined for a peer without data, which takes that of the restored state. */
export const clusterOfTarget = Effect.fnUntraced(function* (target: Target) {
  if ("nodes" in target) return target.nodes[0].cluster;
  const [present] = yield* readNodeFoldersIn(target.peer.data);
  return present?.marker.cluster;
});
