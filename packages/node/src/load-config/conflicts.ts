/** Finds settings that are valid by themselves but contradict each other. */
import { checkOptions, type ClusterOptions } from "@synod/cluster/internal";
import { maxAcceptors } from "@synod/protocol/internal";
import { isThere } from "@synod/storage/internal";
import { showPlace, type Place } from "@synod/transports/internal/network";
import * as Effect from "effect/Effect";
import { fileURLToPath } from "node:url";
import { checkCertificateFiles, checkNodeFiles } from "../certificates/certificate-files.ts";
import { backupConflicts } from "./backup-settings.ts";
import type { Conflict } from "../config/faults.ts";
import type { NodeConfig, PeerConfig } from "../config/node-config.ts";
import { joiningOf, refusalOfProtocol, type Joining } from "../config/protocols.ts";
import { readSecrets } from "../config/secret-text.ts";
import type { Path } from "../config/settings.ts";
import { showCause } from "../config/sources.ts";
import { readTextFile } from "../config/text-file.ts";

/** A configuration in which settings may be missing, because they were not given or are invalid. */
export type Draft = { readonly [Name in keyof NodeConfig]?: NodeConfig[Name] | undefined };

export const conflictsOf = Effect.fnUntraced(function* (draft: Draft) {
  const joining = yield* joiningOf(draft.protocol ?? "multi");
  return [
    ...membershipConflicts(draft, joining),
    ...placeConflicts(draft),
    ...(yield* planConflicts(draft)),
    ...machineConflicts(draft, joining),
    ...tlsConflicts(draft),
    ...backupOfNodeConflicts(draft, joining),
  ];
});

function* membershipConflicts(
  { node, nodes, joining, advertise, protocol }: Draft,
  { joins, rejoins }: Joining,
): Generator<Conflict> {
  if (node === undefined || nodes === undefined) return;
  const isFirst = node in nodes;
  if (!isFirst && joining === false) {
    yield [
      ["node"],
      `expected one of ${Object.keys(nodes).join(", ")}, as in nodes; for a node that joins later, add joining: true`,
    ];
  }
  if (isFirst && joining === true && !rejoins) {
    yield [["joining"], `the cluster began with node ${node}; a joining node needs a number that no node has had`];
  }
  if (!isFirst && joining === true && !joins) {
    const lost = rejoins ? `; only a node that has lost its data may join again, under its own number` : "";
    yield [["joining"], `no new node can join a cluster of ${protocol}${lost}`];
  }
  if (!isFirst && joining === true && advertise === undefined) {
    yield [["advertise"], "missing; expected the address HOST:PORT at which the other nodes reach this one"];
  }
}

function* placeConflicts({ nodes = {}, listen, observe, etcd }: Draft): Generator<Conflict> {
  const taken = new Map<string, string>();
  for (const [node, place] of Object.entries(nodes)) {
    const shown = showPlace(place).toLowerCase();
    const other = taken.get(shown);
    if (other !== undefined)
      yield [["nodes", node], `${shown} is already the address of node ${other}; each node needs its own`];
    taken.set(shown, node);
  }
  if (observe !== undefined && observe.port > 65_535) {
    yield [["observe"], "missing; expected HOST:PORT, because there is no port after the one of listen"];
  }
  if (listen !== undefined && observe?.port === listen.port && listen.port !== 0) {
    yield [["observe"], `expected a port other than the one of listen; got ${observe.port} for both`];
  }
  const others = [listen, observe].filter((place) => place !== undefined);
  if (etcd !== undefined && etcd.port !== 0 && others.some(({ port }) => port === etcd.port)) {
    yield [["etcd"], `expected a port other than those of listen and observe; got ${etcd.port}`];
  }
}

/**
 * Settings that the protocol refuses. To find the faulty one, each setting is tried with the defaults for the others.
 */
const planConflicts = Effect.fnUntraced(function* ({ protocol, nodes, quorums, reads, electionTimeoutMs }: Draft) {
  if (protocol === undefined) return [];
  const stranger = yield* refusalOfProtocol(protocol);
  if (stranger !== undefined) return [[["protocol"], stranger] satisfies Conflict];
  if (nodes === undefined) return [];
  const refusalOf = (path: Path, options: ClusterOptions) =>
    checkOptions({ protocol, ...options }).pipe(
      Effect.as(undefined),
      Effect.catch(({ message }) => Effect.succeed<Conflict>([path, message])),
    );
  const count = { nodes: Object.keys(nodes).length };
  const tooFew = yield* refusalOf(["nodes"], count);
  if (tooFew !== undefined) return [tooFew];
  const refusals = [
    quorums && (yield* refusalOf(["quorums"], { ...count, quorums })),
    reads && (yield* refusalOf(["reads"], { ...count, reads })),
    electionTimeoutMs === undefined
      ? undefined
      : yield* refusalOf(["electionTimeoutMs"], { ...count, electionTimeoutMs }),
  ];
  return refusals.filter((each) => each !== undefined);
});

function* machineConflicts({ machines = [], machine, protocol }: Draft, { joins }: Joining): Generator<Conflict> {
  if (machines.length === 0) return;
  if (!joins) yield [["machines"], `expected the protocol multi or cheap, which can run them; got ${protocol}`];
  if (machine !== undefined)
    yield [["machines"], "they run beside the store, which machine replaces; keep only one of the two"];
  for (const [index, url] of machines.entries()) {
    if (!isThere(new URL(url))) yield [["machines", index], `there is no file ${fileURLToPath(url)}`];
  }
}

function* backupOfNodeConflicts({ backup, data, protocol }: Draft, { joins }: Joining): Generator<Conflict> {
  if (backup === undefined) return;
  if (!joins) yield [["backup"], `expected the protocol multi or cheap; back up ${protocol} with synod snapshot`];
  yield* backupConflicts(backup, data);
}

function* tlsConflicts({ tls, etcdTls, clients, cluster, node }: Draft): Generator<Conflict> {
  if (typeof etcdTls === "object" && etcdTls.crl !== undefined && etcdTls.authority === undefined)
    yield [["etcdTls", "crl"], "without an authority, clients of etcd show no certificate that could be revoked"];
  if (tls === "plain" && clients?.tokens.length)
    yield [["clients", "tokens"], "tls is plain, so every client has all permissions; leave one of them out"];
  if (tls === undefined || tls === "plain") return;
  for (const [file, message] of checkNodeFiles(tls, { cluster, node }).faults) yield [["tls", file], message];
}

export function* peerConflicts(peers: readonly Place[] | undefined, size: number | undefined): Generator<Conflict> {
  if (peers === undefined) return;
  const shown = peers.map(showPlace);
  const twice = shown.find((each, index) => shown.indexOf(each) !== index);
  if (twice !== undefined) yield [["peers"], `${twice} is listed twice`];
  if (peers.length === 0 || peers.length > maxAcceptors)
    yield [["peers"], `expected 1 to ${maxAcceptors} peers, got ${peers.length}`];
  if (size !== undefined && size < peers.length)
    yield [["size"], `expected at least the ${peers.length} entries of peers`];
}

export function* keyConflicts(tls: PeerConfig["tls"] | undefined, hasBoth: boolean): Generator<Conflict> {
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
