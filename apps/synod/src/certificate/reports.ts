/** Asks the nodes of a running cluster which certificates they show, trust and refuse. */
import { attempt, ProgramError } from "@synod/cli/failure";
import type { RemoteCluster } from "@synod/client";
import { membersIn } from "@synod/client/internal";
import { expectedMembers } from "@synod/client/internal/prompt";
import { readRevokedKeys, type RevokedKey } from "@synod/node-state/internal";
import type { NodeCertificates } from "@synod/node/internal";
import { errorMessage, isThere } from "@synod/storage/internal";
import { certificatesIn, identityOf, nameSaid, showPlace } from "@synod/transports/internal/network";
import * as Effect from "effect/Effect";
import * as Option from "effect/Option";
import type { X509Certificate } from "node:crypto";
import { join } from "node:path";
import { connectWith, reach, settingsOf, type Place } from "../connection/reach.ts";

export interface NodeReport {
  readonly node: number;
  readonly certificate: X509Certificate;
  readonly authorities: readonly X509Certificate[];
  readonly revoked: readonly RevokedKey[];
  readonly clients: readonly { readonly name: string; readonly issuer: string }[];
  /** The key with which this command is connected. */
  readonly callerKey: string;
  /** How many members its settings need; 0 for a majority. */
  readonly quorum: number;
}

export interface Reports {
  readonly cluster: RemoteCluster;
  readonly members: readonly number[];
  /** How many of them must run. */
  readonly quorum: number;
  /** Of the nodes that answered, also those that are not members. There is at least one. */
  readonly reports: readonly NodeReport[];
  /** Why each of the other members has not answered, also one that is only expected back. */
  readonly silent: ReadonlyMap<number, string>;
  /** The keys that any node has revoked. */
  readonly revoked: readonly RevokedKey[];
}

/** @param dir the folder of `synod init`, whose first client is used unless another one is given */
export const askNodes = Effect.fnUntraced(function* (dir: string, place: Place) {
  const first = join(dir, "client", "synod.yaml");
  const isGiven =
    Object.values(place).some(Option.isSome) || Boolean(process.env["SYNOD_CONFIG"] || process.env["SYNOD_ENDPOINTS"]);
  if (isGiven || !isThere(first)) return yield* reportsOf(yield* reach(place));
  const settings = yield* settingsOf({ ...place, config: Option.some(first) });
  const endpoints = [...new Set([...settings.endpoints, ...(yield* endpointsOfAuthority(dir))])];
  return yield* reportsOf(yield* connectWith({ ...settings, endpoints }));
});

/** The first client knows only the first nodes, and all of these may have been replaced. */
const endpointsOfAuthority = Effect.fnUntraced(function* (dir: string) {
  if (!isThere(join(dir, "authority", "cluster.yaml"))) return [];
  const { readEndpoints } = yield* Effect.promise(() => import("@synod/node/internal"));
  const places = yield* Effect.mapError(readEndpoints(dir), ({ message }) => new ProgramError({ message }));
  return places.map(showPlace);
});

export const reportsOf = Effect.fnUntraced(function* (cluster: RemoteCluster) {
  const { roles } = yield* attempt(() => cluster.status());
  const known = [...cluster.nodes.keys()];
  const members = membersIn(roles) ?? known;
  const expected = expectedMembers(roles, known);
  const nodes = [...new Set([...expected, ...known])].sort((one, other) => one - other);
  const answers = yield* Effect.promise(() => Promise.all(nodes.map((node) => reportOf(cluster, node))));
  const reports = answers.filter((answer) => typeof answer !== "string");
  const silent = new Map<number, string>();
  for (const [index, answer] of answers.entries()) {
    const node = nodes[index] ?? 0;
    if (typeof answer === "string" && expected.includes(node)) silent.set(node, answer);
  }
  if (reports.length === 0) return yield* new ProgramError({ message: [...silent.values()].join("; ") });
  return {
    cluster,
    members,
    quorum: Math.max(Math.floor(members.length / 2) + 1, ...reports.map(({ quorum }) => quorum)),
    reports,
    silent,
    revoked: unionOf(reports.map(({ revoked }) => revoked)),
  } satisfies Reports;
});

/** The first entry of each key counts. */
export function unionOf(lists: readonly (readonly RevokedKey[])[]): readonly RevokedKey[] {
  const byKey = new Map<string, RevokedKey>();
  for (const each of lists.flat()) if (!byKey.has(each.key)) byKey.set(each.key, each);
  return [...byKey.values()];
}

/** The holder of a certificate, such as "node 2" or "client billing". */
export function holderOf(certificate: X509Certificate): string {
  const identity = identityOf(certificate);
  if (identity !== undefined) return "node" in identity ? `node ${identity.node}` : `client ${identity.client}`;
  const [, name = "a holder without a name"] = /^CN=(.+)$/m.exec(certificate.subject) ?? [];
  return name.replaceAll(/[^ -~]/g, "?").slice(0, 100);
}

/** Resolves with the reason if there is no report. */
async function reportOf(cluster: RemoteCluster, node: number): Promise<NodeReport | string> {
  try {
    const answer: Partial<Record<keyof NodeCertificates, unknown>> = Object(await cluster.ask(node, "certificates"));
    const [certificate] = certificatesIn(String(answer.certificate));
    if (certificate === undefined) return `node ${node} runs with tls: plain, so it has no certificates`;
    const authorities = certificatesIn(String(answer.authority));
    const said = Array.isArray(answer.clients) ? answer.clients.map(Object) : [];
    const clients = said.map((each) => ({ name: nameSaid(each[0]), issuer: String(each[1]) }));
    return {
      node,
      certificate,
      authorities,
      clients,
      revoked: readRevokedKeys(answer.revoked),
      callerKey: String(answer.callerKey),
      quorum: Number(Object(await cluster.ask(node, "status")).quorum) || 0,
    };
  } catch (failure) {
    return errorMessage(failure);
  }
}
