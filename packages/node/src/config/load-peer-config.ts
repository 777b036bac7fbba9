/** The configuration of a peer, from its file, the environment and flags. */
import type { ConfigurationError } from "@synod/cluster";
import { maxAcceptors } from "@synod/protocol/internal";
import { readPlace, showPlace, type Place } from "@synod/transports/internal/network";
import * as Effect from "effect/Effect";
import * as Schema from "effect/Schema";
import { isIP } from "node:net";
import { checkCertificateFiles } from "../certificates/certificate-files.ts";
import { defaultPort } from "../peers/own-place.ts";
import { conflictsOf } from "./conflicts.ts";
import { check, failWithAll, showConflicts, type Conflict } from "./faults.ts";
import { draftOf } from "./load-node-config.ts";
import type { PeerConfig } from "./node-config.ts";
import { nodeFields } from "./node-schema.ts";
import { readSecrets } from "./secret-text.ts";
import { plainFaults, readSources, secretIn, showCause, type Sources } from "./sources.ts";
import { readTextFile } from "./text-file.ts";
import { nodeVariables, type NodeFlag } from "./variables.ts";
import { oneOf, text, wholeNumber, written } from "./written.ts";

const expectedPeers = "expected HOST or HOST:PORT of all peers, such as a.example,b.example,c.example";

const {
  cluster: _cluster,
  node: _node,
  joining: _joining,
  nodes: _nodes,
  joined: _joined,
  ...sharedFields
} = nodeFields;

const peerFields = {
  ...sharedFields,
  peers: listOf(expectedPeers, readPeer).pipe(Schema.annotateKey({ messageMissingKey: expectedPeers })),
  name: Schema.optional(
    written("expected up to 253 letters, digits and . : _ -", (said) =>
      /^[\w.:-]{1,253}$/.test(said) ? said : undefined,
    ),
  ),
  size: Schema.optional(wholeNumber(1, maxAcceptors)),
  aliases: Schema.optional(listOf("expected a host name or an address, without a port", readAlias)),
  secretFile: Schema.optional(text("expected the file with the secret")),
  tls: Schema.optional(nodeFields.tls),
  protocol: Schema.optional(oneOf(["multi"])),
} as const;

function readPeer(said: string): Place | undefined {
  const host = said.toLowerCase().replace(/^\[(.*)\]$/, "$1");
  const place = /^[\w.-]+$/.test(host) || isIP(host) !== 0 ? { host, port: defaultPort } : readPlace(host);
  return place?.port === 0 || place?.host.includes("/") ? undefined : place;
}

function readAlias(said: string): string | undefined {
  return /^[\w.-]{1,253}$/.test(said) || isIP(said) !== 0 ? said : undefined;
}

/** A list of YAML, or a text with commas. */
function listOf<Item>(expected: string, read: (said: string) => Item | undefined) {
  const readAll = (said: string): readonly Item[] | undefined => {
    const items = said.split(",").flatMap((each) => (each.trim() === "" ? [] : [read(each.trim())]));
    return items.every((each) => each !== undefined) ? items : undefined;
  };
  return Schema.Union([Schema.Array(written(expected, read)), written(expected, readAll)]);
}

/** Whether the settings are those of a peer, and not of a node from `synod init`. */
export function hasPeers(sources: Sources<NodeFlag>): boolean {
  return "peers" in readSources(sources, nodeVariables).settings.all;
}

/**
 * If the configuration is invalid, fails with one error that has a line for each fault.
 *
 * @param secret in place of a file with it; by default SYNOD_SECRET
 */
export const loadPeerConfig = Effect.fnUntraced(function* (
  sources: Sources<NodeFlag>,
  secret = secretIn(sources),
): Effect.fn.Return<PeerConfig, ConfigurationError> {
  const { settings, unread, misspelt } = readSources(sources, nodeVariables);
  if (unread.length > 0) yield* failWithAll([...unread, ...misspelt]);
  yield* failWithAll(plainFaults(settings, secret));
  const { sound, faults } = check(peerFields, settings);
  const { peers, name, size, aliases, secretFile, tls: files, protocol: _, ...shared } = sound;
  const draft = draftOf({ ...shared, ...(files && { tls: files }) }, settings);
  const file = secretFile && settings.fileOf(["secretFile"], secretFile);
  const tls = file ? { secretFile: file } : (draft.tls ?? (secret === undefined ? undefined : { secret }));
  const conflicts = [
    ...(yield* conflictsOf({ ...draft, tls: tls === "plain" ? tls : undefined })),
    ...peerConflicts(peers, size),
    ...(faults.length > 0 && tls === undefined ? [] : keyConflicts(tls, file !== undefined && files !== undefined)),
  ];
  yield* failWithAll([...misspelt, ...faults, ...showConflicts(settings, conflicts)]);
  const { data, listen, observe, clients } = draft;
  if (!peers || !tls || !data || !listen || !observe || !clients)
    return yield* Effect.die(new Error("a setting is missing"));
  return { ...draft, peers, name, size, aliases, tls, data, listen, observe, clients, protocol: "multi" };
});

function* peerConflicts(peers: readonly Place[] | undefined, size: number | undefined): Generator<Conflict> {
  if (peers === undefined) return;
  const shown = peers.map(showPlace);
  const twice = shown.find((each, index) => shown.indexOf(each) !== index);
  if (twice !== undefined) yield [["peers"], `${twice} is listed twice`];
  if (peers.length === 0 || peers.length > maxAcceptors)
    yield [["peers"], `expected 1 to ${maxAcceptors} peers, got ${peers.length}`];
  if (size !== undefined && size < peers.length)
    yield [["size"], `expected at least the ${peers.length} entries of peers`];
}

function* keyConflicts(tls: PeerConfig["tls"] | undefined, hasBoth: boolean): Generator<Conflict> {
  if (hasBoth) yield [["secretFile"], "expected a secret or the setting tls, got both; leave one of them out"];
  if (tls === undefined)
    yield [
      ["secretFile"],
      "missing; expected the secret that all peers share, certificates of your own, or tls: plain",
    ];
  if (tls === undefined || tls === "plain") return;
  if ("key" in tls) {
    const { faults, identity } = checkCertificateFiles(tls);
    for (const [file, message] of faults) yield [["tls", file], message];
    if (identity !== undefined)
      yield [["tls", "certificate"], "it belongs to a cluster from synod init; peers need others"];
    return;
  }
  try {
    readSecrets("secret" in tls ? tls.secret : readTextFile(tls.secretFile));
  } catch (cause) {
    yield "secret" in tls ? [["secret"], showCause(cause)] : [["secretFile"], `${tls.secretFile}: ${showCause(cause)}`];
  }
}
