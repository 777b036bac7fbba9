/** Finds settings that are valid by themselves but contradict each other. */
import { checkOptions, type ClusterOptions } from "@synod/cluster/internal";
import { isThere } from "@synod/storage/internal";
import { showPlace } from "@synod/transports/internal/network";
import * as Effect from "effect/Effect";
import { sep } from "node:path";
import { fileURLToPath } from "node:url";
import { checkNodeFiles } from "../certificates/certificate-files.ts";
import { backupConflicts } from "./backup-settings.ts";
import type { Conflict } from "./faults.ts";
import type { NodeConfig } from "./node-config.ts";
import { joiningOf, refusalOfProtocol, type Joining } from "./protocols.ts";
import type { Path } from "./settings.ts";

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
  if (data !== undefined && `${backup.target}${sep}`.startsWith(`${data}${sep}`))
    yield [["backup", "target"], "it is in the data folder, and would be lost with it; use another disk"];
  yield* backupConflicts(backup);
}

function* tlsConflicts({ tls, etcdTls, clients, cluster, node }: Draft): Generator<Conflict> {
  if (typeof etcdTls === "object" && etcdTls.crl !== undefined && etcdTls.authority === undefined)
    yield [["etcdTls", "crl"], "without an authority, clients of etcd show no certificate that could be revoked"];
  if (tls === "plain" && clients?.tokens.length)
    yield [["clients", "tokens"], "tls is plain, so every client has all permissions; leave one of them out"];
  if (tls === undefined || tls === "plain") return;
  for (const [file, message] of checkNodeFiles(tls, { cluster, node }).faults) yield [["tls", file], message];
}
