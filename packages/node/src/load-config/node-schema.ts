/** The valid values of each setting of a node and of a peer. */
import { callLimits } from "@synod/actors/internal";
import { electionTimeouts, maxAcceptors, maxNode } from "@synod/protocol/internal";
import { isClientName, permissions, readPlace, type Place } from "@synod/transports/internal/network";
import * as Effect from "effect/Effect";
import { maxQuotaBytes, minQuotaBytes } from "@synod/store/internal";
import * as Schema from "effect/Schema";
import * as Struct from "effect/Struct";
import { isIP } from "node:net";
import { defaultPort } from "../peers/own-place.ts";
import { backupSettings } from "./backup-settings.ts";
import { oneOf, place, plainOr, text, wholeNumber, written, type Written } from "../config/written.ts";

const uuid = /^[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}$/;

const clusterName = written("expected the UUID of the cluster, which is the same for all its nodes", (said) =>
  uuid.test(said.toLowerCase()) ? said.toLowerCase() : undefined,
);

/** The first nodes of a cluster are numbered from 1 on. */
const firstNodes = Schema.Record(Schema.String, place("10.0.0.1:4400"))
  .annotate({ message: "expected NODE: HOST:PORT for each of the first nodes of the cluster" })
  .pipe(
    Schema.annotateKey({ messageMissingKey: "expected NODE: HOST:PORT for each of the first nodes of the cluster" }),
    Schema.check(
      Schema.makeFilter((nodes: Readonly<Record<string, unknown>>) => {
        const count = Object.keys(nodes).length;
        if (count === 0 || count > maxAcceptors) return `expected 1 to ${maxAcceptors} nodes, got ${count}`;
        const strangers = Object.keys(nodes).filter((name) => !/^[1-9]\d?$/.test(name) || Number(name) > count);
        const issue = `expected the numbers 1 to ${count} for ${count} nodes`;
        return strangers.map((name) => ({ path: [name], issue }));
      }),
    ),
  );

const token = Schema.Struct({
  name: written("expected a name of letters, digits, dots, dashes and underscores", (said) =>
    isClientName(said) ? said : undefined,
  ),
  may: oneOf(permissions),
  sha256: written("expected the SHA-256 of the secret, with 64 hexadecimal digits, not the secret itself", (said) =>
    /^[\da-f]{64}$/i.test(said) ? said.toLowerCase() : undefined,
  ),
});

const crlFile = Schema.optional(text("expected the file with the lists of revoked certificates"));

const certificateFiles = Schema.Struct({
  certificate: text("expected the file of the node's certificate"),
  key: text("expected the file of the certificate's key"),
  authority: text("expected the file with the authority's certificate"),
  crl: crlFile,
});

const etcdFiles = Schema.Struct({
  certificate: text("expected the file of the certificate for clients of etcd"),
  key: text("expected the file of the certificate's key"),
  authority: Schema.optional(text("expected the file with the certificate of the clients' authority")),
  crl: crlFile,
});

const yesOrNo = written("expected true or false", (said) =>
  /^(true|false)$/i.test(said) ? /^t/i.test(said) : undefined,
);

function unlessTold<Value>(usual: string, schema: Written<Value>) {
  return schema.pipe(Schema.withDecodingDefault(Effect.succeed(usual)));
}

export const nodeFields = {
  cluster: clusterName,
  node: wholeNumber(1, maxNode),
  joining: unlessTold("false", yesOrNo),
  nodes: firstNodes,
  joined: Schema.optional(
    Schema.Record(Schema.String, place("10.0.0.4:4400")).annotate({
      message: "expected NODE: HOST:PORT for nodes that joined later",
    }),
  ),
  listen: unlessTold("[::]:4400", place("0.0.0.0:4400", 0)),
  advertise: Schema.optional(place("10.0.0.1:4400")),
  observe: Schema.optional(place("127.0.0.1:4401", 0)),
  etcd: Schema.optional(place("127.0.0.1:2379", 0)),
  etcdTls: Schema.optional(plainOr(etcdFiles, "certificate and key")),
  etcdHistorySeconds: Schema.optional(wholeNumber(1, 2 ** 31 - 1)),
  etcdHistoryBytes: Schema.optional(wholeNumber(1, Number.MAX_SAFE_INTEGER)),
  data: text("expected the data folder of the node"),
  protocol: unlessTold(
    "multi",
    written("expected the name of a protocol", (said) => said.toLowerCase() || undefined),
  ),
  quorums: Schema.optional(
    Schema.Record(Schema.String, wholeNumber(0, maxAcceptors)).annotate({ message: "expected the sizes by name" }),
  ),
  reads: Schema.optional(oneOf(["confirmed", "leased"])),
  electionTimeoutMs: Schema.optional(wholeNumber(electionTimeouts.minMs, electionTimeouts.maxMs, "milliseconds")),
  machines: Schema.optionalKey(
    Schema.Array(text("expected the file of a module that exports machines")).annotate({
      message: "expected a list of files, such as [machines.js]",
    }),
  ),
  callLimitMs: Schema.optional(wholeNumber(callLimits.minMs, callLimits.maxMs)),
  machine: Schema.optional(
    Schema.Struct({
      module: text("expected the file of the module with the state machine"),
      factory: text("expected the name of the exported function that creates the state machine"),
    }).annotate({ message: "expected module and factory" }),
  ),
  snapshotBytes: Schema.optional(wholeNumber(1, Number.MAX_SAFE_INTEGER)),
  segmentBytes: Schema.optional(wholeNumber(1, Number.MAX_SAFE_INTEGER)),
  quotaBytes: Schema.optional(wholeNumber(minQuotaBytes, maxQuotaBytes)),
  rowLimitBytes: Schema.optional(wholeNumber(minQuotaBytes, Number.MAX_SAFE_INTEGER)),
  backup: Schema.optional(backupSettings),
  tls: plainOr(certificateFiles, "certificate, key and authority"),
  clients: Schema.optional(
    Schema.Struct({
      tokens: Schema.optional(Schema.Array(token).annotate({ message: "expected a list of tokens" })),
    }).annotate({ message: "expected tokens" }),
  ),
} as const;

/** Settings that are valid by themselves. They may still contradict each other. */
export type NodeSettings = Schema.Struct.Type<typeof nodeFields>;

const expectedPeers = "expected HOST or HOST:PORT of all peers, such as a.example,b.example,c.example";

export const peerFields = {
  ...Struct.omit(nodeFields, ["cluster", "node", "joining", "nodes", "joined"]),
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
