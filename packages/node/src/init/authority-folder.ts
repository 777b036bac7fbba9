/**
 * The folder of a cluster's certificate authority. It contains everything that is needed to admit another node or
 * client, and to renew certificates.
 */
import { ConfigurationError } from "@synod/calls/internal";
import { isThere } from "@synod/storage/internal";
import type { Place } from "@synod/transports/network";
import * as Effect from "effect/Effect";
import { createPrivateKey, X509Certificate } from "node:crypto";
import { join } from "node:path";
import type { CertifiedKey } from "../certificates/authority.ts";
import { check, failWithAll } from "../config/faults.ts";
import { nodeFields } from "../load-config/node-schema.ts";
import { readSources, showCause } from "../config/sources.ts";
import { readTextFile } from "../config/text-file.ts";
import { certificateNames, clusterText, type ClusterSettings } from "./config-text.ts";
import { replaceFile, type Files } from "./folders.ts";

const settingsName = "cluster.yaml";

const advice = `key.pem signs the certificates of this cluster. Anybody who has this file can act as any node and any client.

Nodes and clients do not need this folder. Keep it in a safe place away from their machines, and keep a copy of it. You
need it to add a node or a client, and to renew certificates, which are valid for two years:

    npx synod certificate client NAME --may write --dir DIR      DIR is the folder that contains this one
    npx synod certificate node NUMBER --host HOST --dir DIR
    npx synod certificate renew --dir DIR
    npx synod certificate revoke FOLDER --dir DIR                when the key of a client or node has leaked
    npx synod certificate rotate trust --dir DIR                 when this key has leaked
`;

export function authorityFiles(settings: ClusterSettings, { certificate, key }: CertifiedKey): Files {
  return {
    [certificateNames.certificate]: certificate,
    [certificateNames.key]: key,
    [settingsName]: clusterText(settings),
    "README.txt": advice,
  };
}

/** Records the address of a joining node, so that nodes that join after it can find the cluster through it. */
export function keepJoined(
  dir: string,
  settings: ClusterSettings,
  node: number,
  place: Place,
): Effect.Effect<void, ConfigurationError> {
  const joined = new Map([...settings.joined, [node, place]]);
  return replaceFile(join(dir, "authority"), settingsName, clusterText({ ...settings, joined }));
}

/**
 * During a change of the authority, one file has the certificate and the key of the new one. Its name says whether it is only trusted
 * or also signs, so that each step is one write or one rename.
 */
export const changeNames = { trusted: "next-key.pem", signing: "new-key.pem", former: "former.pem" } as const;

/** The authority that signs. */
export interface Signer extends CertifiedKey {
  /** The certificates of all authorities that holders must trust; by default only this one. */
  readonly trusted?: string;
}

export interface AuthorityFolder {
  readonly settings: ClusterSettings;
  readonly authority: Signer;
  /** The new authority, while a change is under way. */
  readonly next: (CertifiedKey & { readonly signs: boolean }) | undefined;
  /** The certificates of the authorities that were removed. */
  readonly former: string;
}

/** @param dir the folder that `synod init` created, which must still contain the authority's folder */
export const readAuthority = Effect.fnUntraced(function* (
  dir: string,
): Effect.fn.Return<AuthorityFolder, ConfigurationError> {
  const folder = join(dir, "authority");
  const settings = yield* readSettings(dir);
  const read = (name: string) =>
    Effect.try({
      try: () => readTextFile(join(folder, name)),
      catch: (cause) =>
        new ConfigurationError({ message: `${join(folder, name)}: cannot be read: ${showCause(cause)}` }),
    });
  const readIfThere = (name: string) => (isThere(join(folder, name)) ? read(name) : Effect.undefined);
  const present = { certificate: yield* read(certificateNames.certificate), key: yield* read(certificateNames.key) };
  const signing = yield* readIfThere(changeNames.signing);
  const both = signing ?? (yield* readIfThere(changeNames.trusted));
  const [certificate, key] = both?.split(/(?=-----BEGIN PRIVATE KEY-----)/) ?? [];
  if (both !== undefined && (!certificate?.includes("CERTIFICATE") || key === undefined)) {
    const file = join(folder, signing === undefined ? changeNames.trusted : changeNames.signing);
    return yield* new ConfigurationError({ message: `${file}: expected a certificate, followed by its key` });
  }
  const next = certificate && key ? { certificate, key, signs: signing !== undefined } : undefined;
  const authority = {
    ...(next?.signs ? next : present),
    trusted: `${present.certificate.trimEnd()}\n${next?.certificate ?? ""}`,
  };
  const isPair = yield* Effect.try({
    try: () => new X509Certificate(authority.certificate).checkPrivateKey(createPrivateKey(authority.key)),
    catch: (cause) =>
      new ConfigurationError({ message: `${folder}: its certificate or key cannot be read: ${showCause(cause)}` }),
  });
  if (!isPair) {
    const [file, of] =
      signing === undefined
        ? [certificateNames.key, certificateNames.certificate]
        : [changeNames.signing, "its certificate"];
    const message = `${join(folder, file)}: not the key of ${of}, so its signatures would be invalid; restore the folder from your newest copy`;
    return yield* new ConfigurationError({ message });
  }
  const former = (yield* readIfThere(changeNames.former)) ?? "";
  return { settings, authority, next, former };
});

/** Needs no key. */
export const readSettings = Effect.fnUntraced(function* (
  dir: string,
): Effect.fn.Return<ClusterSettings, ConfigurationError> {
  const folder = join(dir, "authority");
  const { cluster, protocol, nodes, joined, quorums, machines, machine } = nodeFields;
  const { settings, unread } = readSources({ file: join(folder, settingsName), environment: {} }, []);
  yield* failWithAll(unread);
  const { whole, faults } = check({ cluster, protocol, nodes, joined, quorums, machines, machine }, settings);
  yield* failWithAll(faults);
  if (whole === undefined)
    return yield* Effect.die(new Error("the settings are incomplete, but no fault was reported"));
  const placesIn = (named: Readonly<Record<string, Place>> = {}): ReadonlyMap<number, Place> =>
    new Map(Object.entries(named).map(([node, place]) => [Number(node), place]));
  const shared = { ...whole, quorums: whole.quorums, machine: whole.machine };
  return { ...shared, nodes: placesIn(whole.nodes), joined: placesIn(whole.joined) };
});
