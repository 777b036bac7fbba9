/**
 * Certificates for a running cluster: for additional clients and nodes, and renewed ones.
 */
import { ConfigurationError } from "@synod/cluster";
import { isThere } from "@synod/storage";
import { keyIdOf } from "@synod/transports/network/internal";
import { identityOf, isClientName, type Identity, type Permission, type Place } from "@synod/transports/network";
import * as Effect from "effect/Effect";
import { X509Certificate } from "node:crypto";
import { readdirSync, statSync } from "node:fs";
import { join, resolve } from "node:path";
import { renewCertificate, replaceKey, type CertifiedKey } from "../certificates/authority.ts";
import { loadNodeConfig } from "../config/load-node-config.ts";
import { showCause } from "../config/sources.ts";
import { readTextFile } from "../config/text-file.ts";
import { makeNodeFolder, type NodeError } from "../node.ts";
import { keepJoined, readAuthority } from "./authority-folder.ts";
import { certificateNames } from "./config-text.ts";
import { removeFolders, replaceFile, writeNewFolder } from "./folders.ts";
import { clientFiles, nodeFile, nodeFiles } from "./holder-files.ts";
import { placesOf } from "./places.ts";
import { readRevoked } from "./revoked-file.ts";

/** Creates a folder for a client, with its configuration and certificate. Returns its path. */
export const addClient = Effect.fnUntraced(function* (
  dir: string,
  client: string,
  may: Permission,
): Effect.fn.Return<string, ConfigurationError> {
  if (!isClientName(client)) {
    const message = `"${client}": expected a name of letters, digits, dots, dashes and underscores, 64 at most`;
    return yield* new ConfigurationError({ message });
  }
  const { settings, authority } = yield* readAuthority(resolve(dir));
  const folder = join(resolve(dir), `client-${client}`);
  const endpoints = [...settings.nodes.values(), ...settings.joined.values()].filter(
    ({ host }) => !host.endsWith(".invalid"),
  );
  yield* writeNewFolder(folder, clientFiles(authority, { cluster: settings.cluster, client, may }, endpoints));
  return folder;
});

/** Creates a folder for a joining node. */
export const addNode = Effect.fnUntraced(function* (
  dir: string,
  node: number,
  host: string,
): Effect.fn.Return<{ readonly folder: string; readonly place: Place }, NodeError> {
  const { settings, authority } = yield* readAuthority(resolve(dir));
  if (settings.nodes.has(node)) {
    const message = `the cluster began with node ${node}; a joining node needs a number that no node has had`;
    return yield* new ConfigurationError({ message });
  }
  if (settings.joined.has(node)) {
    const message = `node ${node} already has a folder; a joining node needs a number that no node has had`;
    return yield* new ConfigurationError({ message });
  }
  const taken = [...settings.nodes.values(), ...settings.joined.values()];
  const place = (yield* placesOf([node], new Map([[node, host]]), taken)).get(node);
  if (place === undefined) return yield* Effect.die(new Error("a node has no address"));
  const folder = join(resolve(dir), `node${node}`);
  yield* writeNewFolder(folder, nodeFiles(authority, settings, node, place));
  yield* loadNodeConfig({ file: join(folder, nodeFile), environment: {} }).pipe(
    Effect.flatMap(makeNodeFolder),
    Effect.andThen(keepJoined(resolve(dir), settings, node, place)),
    Effect.onError(() => removeFolders([folder])),
  );
  return { folder, place };
});

export interface Renewed {
  readonly file: string;
  readonly identity: Identity;
  readonly until: string;
  /** Set if the certificate was left as it is, because its key is revoked. */
  readonly isRevoked?: true;
  /** If the key was replaced and is not revoked yet, the file in which its certificate is kept. */
  readonly former?: string;
}

/**
 * Renews the certificates in all or some folders of a cluster. A folder that is named must not have a revoked key.
 *
 * @param newKey whether the holders get new keys; by default, the keys stay the same
 */
export const renewCertificates = Effect.fnUntraced(function* (
  dir: string,
  folders: readonly string[] = [],
  { newKey = false }: { readonly newKey?: boolean } = {},
): Effect.fn.Return<readonly Renewed[], ConfigurationError> {
  const { settings, authority } = yield* readAuthority(resolve(dir));
  const revoked = new Set((yield* readRevoked(resolve(dir))).map(({ key }) => key));
  const chosen = folders.length > 0 ? folders.map((folder) => resolve(folder)) : yield* holdersIn(resolve(dir));
  const holders = yield* Effect.forEach(chosen, (folder) => readHolder(folder, settings.cluster, authority));
  const refused = holders.find(({ old }) => revoked.has(keyIdOf(old)));
  if (refused !== undefined && folders.length > 0 && !newKey) {
    const message = `${refused.file}: cannot be renewed: its key is revoked; give it a new key with --new-key`;
    return yield* new ConfigurationError({ message });
  }
  const renewed: Renewed[] = [];
  for (const { folder, file, identity, old } of holders) {
    const isRevoked = revoked.has(keyIdOf(old));
    if (isRevoked && !newKey) {
      renewed.push({ file, identity, until: old.validTo, isRevoked });
      continue;
    }
    const former = newKey && !isRevoked ? `former-${keyIdOf(old).slice(0, 16)}.pem` : undefined;
    if (former !== undefined) yield* replaceFile(folder, former, old.toString());
    const replaced = newKey ? replaceKey(authority, old.toString()) : undefined;
    if (replaced !== undefined) yield* replaceFile(folder, certificateNames.key, replaced.key);
    const text = replaced?.certificate ?? renewCertificate(authority, old.toString());
    yield* replaceFile(folder, certificateNames.certificate, text);
    const until = new X509Certificate(text).validTo;
    renewed.push({ file, identity, until, ...(former !== undefined && { former: join(folder, former) }) });
  }
  return renewed;
});

/** The folders that contain a certificate of a node or client. */
function holdersIn(dir: string): Effect.Effect<readonly string[], ConfigurationError> {
  return Effect.try({
    try: () =>
      readdirSync(dir)
        .filter((name) => name !== "authority" && holdsCertificate(join(dir, name)))
        .map((name) => join(dir, name)),
    catch: (cause) => new ConfigurationError({ message: `${dir}: cannot be read: ${showCause(cause)}` }),
  });
}

function holdsCertificate(path: string): boolean {
  return (
    statSync(path, { throwIfNoEntry: false })?.isDirectory() === true &&
    isThere(join(path, certificateNames.certificate))
  );
}

function readHolder(folder: string, cluster: string, authority: CertifiedKey) {
  const file = join(folder, certificateNames.certificate);
  return Effect.try({
    try: () => {
      const old = new X509Certificate(readTextFile(file));
      const identity = identityOf(old);
      const isOurs = old.verify(new X509Certificate(authority.certificate).publicKey);
      if (identity?.cluster !== cluster || !isOurs) throw new Error(`it does not belong to the cluster ${cluster}`);
      return { folder, file, identity, old };
    },
    catch: (cause) => new ConfigurationError({ message: `${file}: cannot be renewed: ${showCause(cause)}` }),
  });
}
