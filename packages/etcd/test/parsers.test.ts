/**
 * Generated input for the parsers: bad input is refused with the documented error and leaves nothing behind, and good
 * input means the same to other libraries. `npm run fuzz` runs these tests for longer.
 */
import fc from "fast-check";
import { once } from "node:events";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { open } from "node:fs/promises";
import { connect } from "node:http2";
import type { Socket } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { duplexPair, Readable } from "node:stream";
import { buffer } from "node:stream/consumers";
import { fileURLToPath } from "node:url";
import protobuf from "protobufjs";
import { afterAll, expect, test } from "vitest";
import { codes } from "../src/errors.ts";
import { RequestBody } from "../src/http2/body.ts";
import { Http2Connection } from "../src/http2/connection.ts";
import { ConnectionError } from "../src/http2/errors.ts";
import { flags, frameTypes, numbers } from "../src/http2/frames.ts";
import { frame, settingsFrame } from "./frames.ts";
import { HeaderReader, type Header } from "../src/http2/headers.ts";
import type { Http2Stream } from "../src/http2/stream.ts";
import * as auth from "../src/messages/auth.ts";
import * as kv from "../src/messages/kv.ts";
import * as lease from "../src/messages/lease.ts";
import * as watch from "../src/messages/watch.ts";
import { decode, MalformedMessage } from "../src/protobuf/decode.ts";
import { encode, encodeFrame } from "../src/protobuf/encode.ts";
import { fromJson, toJson } from "../src/protobuf/json.ts";
import type { MessageType, NamedField } from "../src/protobuf/message.ts";
import { Gateway } from "../src/server/gateway.ts";
import { serveGrpc } from "../src/server/grpc.ts";
import { serveHttp2 } from "../src/server/http.ts";
import { stream, unary, type Call } from "../src/server/method.ts";
import { Received } from "../src/server/received.ts";
import { NoBoltFile } from "../src/snapshot/bolt-reader.ts";
import { boltFile, entriesOf } from "../src/snapshot/bolt-writer.ts";
import { encodeKeys } from "./encoded-keys.ts";
import { KeyEntries } from "../src/snapshot/key-entries.ts";
import { EtcdSnapshot } from "../src/snapshot/read-snapshot.ts";
import { buckets, StoredLease, StoredRole, StoredUser } from "../src/snapshot/schema.ts";
import { block, fedConnection, post, preface } from "./fed-connection.ts";
import { damaged, fuzz, orRefused, pieces } from "./fuzzing.ts";

const bytes = (maxLength: number): fc.Arbitrary<Buffer> => fc.uint8Array({ maxLength }).map((all) => Buffer.from(all));
const pieceBytes = fc.constantFrom(1, 7, 100, 100_000);

/** Messages with some of their fields. */
function messages(type: MessageType, levels = 4): fc.Arbitrary<object> {
  const fields = type.fields
    .filter(({ kind }) => kind !== "message" || levels > 0)
    .map((field) => {
      const one = values(field, levels);
      return [field.name, field.isRepeated ? fc.array(one, { maxLength: 2 }) : one] as const;
    });
  return fc.record(Object.fromEntries(fields), { requiredKeys: [] });
}

function values(field: NamedField, levels: number): fc.Arbitrary<unknown> {
  switch (field.kind) {
    case "message":
      return messages(field.inner(), levels - 1);
    case "bytes":
      return bytes(20);
    case "string":
      return fc.string({ unit: "binary" });
    case "bool":
      return fc.boolean();
    case "enum":
      return fc.constantFrom(...field.names);
    case "uint32":
      return fc.nat();
    case "int64":
      return fc.maxSafeInteger();
    case "exactInt64":
      return fc.bigInt(-(2n ** 63n), 2n ** 63n - 1n);
    case "id":
      return fc.bigInt(0n, 2n ** 64n - 1n);
  }
}

const { TxnRequest } = kv;
const transactions = messages(TxnRequest);
const echoed: MessageType = TxnRequest;
const methods = [
  unary("/unary", ["/v3/unary"], echoed, echoed, (request) => Promise.resolve(request)),
  stream("/stream", ["/v3/stream"], echoed, echoed, (requests, send) => requests(send)),
];
const byPath = new Map(methods.map((method) => [method.path, method]));
const gateway = new Gateway(methods, new Map());

const ids = fc.oneof({ arbitrary: fc.constantFrom(1, 3), weight: 9 }, fc.nat(9));
const edges = fc.constantFrom(0, 1, 100, 16_384, 2 ** 31 - 1, 2 ** 32 - 1);
const paths = fc.constantFrom("/unary", "/stream", "/v3/unary", "/v3/stream", "/other");
const bodies = damaged(
  fc.oneof(
    transactions.map((request) => encodeFrame(echoed, request)),
    transactions.map((request) => Buffer.from(JSON.stringify(toJson(echoed, request)))),
  ),
);
const oneFrame = fc.oneof(
  { arbitrary: fc.tuple(fc.nat(1), ids, bodies).map((all) => frame(frameTypes.data, ...all)), weight: 8 },
  fc.tuple(ids, edges).map(([id, added]) => frame(frameTypes.window, 0, id, numbers(added))),
  fc.tuple(fc.nat(7), edges).map((setting) => settingsFrame([setting])),
  ids.map((id) => frame(frameTypes.reset, 0, id, numbers(8))),
  fc.tuple(fc.nat(63), ids, damaged(paths.map((path) => post(path)))).map((all) => frame(frameTypes.headers, ...all)),
  fc.tuple(fc.nat(10), fc.nat(63), ids, bytes(9)).map((all) => frame(...all)),
);
const opening = (path: string, index: number): Buffer =>
  frame(frameTypes.headers, flags.endHeaders, 2 * index + 1, post(path));
const conversations = fc
  .tuple(paths, paths, fc.array(oneFrame))
  .map(([one, other, rest]) => Buffer.concat([...[one, other].map(opening), ...rest]));

fuzz("HTTP/2", 100, (holds) =>
  holds(
    fc.asyncProperty(fc.oneof(conversations, damaged(conversations)), pieceBytes, async (input, sizeBytes) => {
      const { socket, connection, feed, frames } = fedConnection((opened) =>
        opened.header(":path")?.startsWith("/v3/") === true ? serveHttp2(gateway, opened) : serveGrpc(byPath, opened),
      );
      feed(preface, settingsFrame([]));
      for (const piece of pieces(input, sizeBytes)) feed(piece);
      expect((await frames()).filter(({ content }) => content.length > 16_384)).toEqual([]);
      socket.destroy();
      await frames();
      expect([connection.heldBytes, connection.unsentBytes, connection.cancelledCalls]).toEqual([0, 0, 0]);
    }),
  ),
);

async function echo(opened: Http2Stream): Promise<void> {
  const own = opened.headers.filter(({ name }) => name.startsWith("x-"));
  opened.begin([{ name: ":status", value: "200" }, { name: "content-type", value: "application/grpc" }, ...own]);
  for await (const part of new RequestBody(opened)) if (!opened.write(part)) await opened.room();
  opened.end([{ name: "grpc-status", value: "0" }]);
}

const headerValues = fc.stringMatching(/^[!-~\u0080-\u00ff]{1,300}$/, { size: "medium" });
const headerSets = fc.dictionary(fc.stringMatching(/^x-[a-z0-9]{1,2}$/), headerValues, { maxKeys: 8 });
const clientSettings = fc.record({
  headerTableSize: fc.constantFrom(0, 100, 4096, 65_536),
  initialWindowSize: fc.constantFrom(10, 65_535),
});
const headerBlocks = fc.oneof(
  bytes(30),
  fc.array(fc.constantFrom(32, 63, 64, 65, 1, 120, 127, 129, 190, 191, 255)).map((all) => Buffer.from(all)),
  damaged(fc.constant(block("name value", ":path /"))),
);

fuzz("HPACK", 30, async (holds) => {
  await holds(
    fc.asyncProperty(fc.array(headerBlocks, { minLength: 100, maxLength: 100 }), (blocks) => {
      const reader = new HeaderReader();
      const sizeOf = (all: readonly Header[] = []): number =>
        all.map(({ name, value }) => name + value).join("").length;
      return Promise.resolve(
        blocks.every((each) => sizeOf(orRefused(ConnectionError, () => reader.read(each))) <= 65_536),
      );
    }),
  );
  // Node's client uses nghttp2.
  await holds(
    fc.asyncProperty(clientSettings, fc.array(fc.tuple(headerSets, bytes(50))), async (settings, requests) => {
      const [near, far] = duplexPair();
      new Http2Connection(far as Socket, (opened) => void echo(opened));
      const session = connect("http://localhost", { settings, createConnection: () => near });
      await once(session, "localSettings");
      for (const [headers, body] of [...requests, ...requests]) {
        const request = session.request({ ":method": "POST", ...headers }).end(body);
        const [[answer], echoedBody] = await Promise.all([
          once(request, "response") as Promise<unknown[]>,
          buffer(request),
        ]);
        expect(answer).toMatchObject({ ...headers, "content-type": "application/grpc" });
        expect(echoedBody).toEqual(body);
      }
      session.destroy();
      far.destroy();
    }),
  );
});

/** etcd's own definitions, as the package etcd3 contains them. */
const definitions = new protobuf.Root().loadSync(fileURLToPath(import.meta.resolve("etcd3/proto/rpc.proto")), {
  keepCase: true,
});
const named = Object.entries<unknown>({ ...kv, ...lease, ...watch, ...auth }).flatMap(([name, type]) => {
  const theirs = definitions.lookup(`etcdserverpb.${name}`);
  if (!(theirs instanceof protobuf.Type)) return [];
  const ours = type as MessageType;
  return [messages(ours).map((message) => ({ ours, theirs, message: withOneOfEach(ours, theirs, message) }))];
});
const anyMessage = fc.oneof(...named);

/** Of the fields of a `oneof`, only the first stays. */
function withOneOfEach(ours: MessageType, theirs: protobuf.Type, message: object): object {
  const groups = new Set<unknown>();
  const entries = Object.entries(message).flatMap(([name, value]: [string, object]) => {
    const field = ours.byName.get(name);
    const { partOf, resolvedType: inner } = theirs.fieldsById[field?.number ?? 0]?.resolve() ?? {};
    if (partOf && groups.has(partOf)) return [];
    groups.add(partOf);
    const one = (each: object) =>
      field && inner instanceof protobuf.Type ? withOneOfEach(field.inner(), inner, each) : each;
    return [[name, Array.isArray(value) ? value.map(one) : one(value)]];
  });
  return Object.fromEntries(entries);
}

/** What a message of protobufjs says for each of our fields that the definitions have. Numbers are their 64 bits. */
function meaning(ours: MessageType, theirs: protobuf.Type, message: object): object {
  const entries = ours.fields.flatMap((field) => {
    const other = theirs.fieldsById[field.number]?.resolve();
    if (other === undefined) return [];
    const { resolvedType: inner } = other;
    const one = (value: unknown): unknown => {
      if (value === undefined || value === null) return undefined;
      if (inner instanceof protobuf.Type) return meaning(field.inner(), inner, value);
      if (inner instanceof protobuf.Enum) {
        // etcd3 has changed the case of the names.
        const name = typeof value === "number" ? (inner.valuesById[value] ?? field.names[value]) : (value as string);
        return name?.toUpperCase().replaceAll("_", "");
      }
      if (field.kind === "bytes") return Buffer.from(value as Uint8Array).toString("hex");
      return field.kind === "string" || field.kind === "bool"
        ? value
        : BigInt.asUintN(64, BigInt((value as bigint).toString()));
    };
    const value =
      (message as Record<string, unknown>)[message instanceof protobuf.Message ? other.name : field.name] ??
      field.absent;
    return [[field.name, field.isRepeated ? (value as unknown[]).map(one) : one(value)] as const];
  });
  return Object.fromEntries(entries);
}

fuzz("protobuf", 300, async (holds) => {
  await holds(
    fc.asyncProperty(anyMessage, ({ ours, theirs, message }) => {
      const expected = meaning(ours, theirs, message);
      const read = theirs.decode(encode(ours, message));
      expect(meaning(ours, theirs, read)).toEqual(expected);
      expect(meaning(ours, theirs, decode(ours, Buffer.from(theirs.encode(read).finish())) as object)).toEqual(
        expected,
      );
      return Promise.resolve();
    }),
  );
  const encoded = damaged(anyMessage.map(({ ours, message }) => encode(ours, message)));
  await holds(
    fc.asyncProperty(
      anyMessage,
      fc.oneof(encoded, damaged(transactions.map((each) => encode(echoed, each)))),
      ({ ours }, input) => {
        for (const type of [ours, echoed]) orRefused(MalformedMessage, () => encode(type, decode(type, input)));
        return Promise.resolve();
      },
    ),
  );
});

const call: Call = {
  header: () => undefined,
  timeoutMs: undefined,
  signal: new AbortController().signal,
  peer: { certificate: undefined, commonName: undefined },
};

/** The documents with which the gateway answers. */
async function answers(path: string, body: readonly Buffer[]): Promise<{ code?: number; error?: { code?: number } }[]> {
  let text = "";
  const write = (parts: string | readonly Buffer[]) => void (text += [parts].flat().join(""));
  const answer = { begin: () => undefined, write, end: () => undefined };
  await gateway.serve({ method: "POST", path, body: Readable.from(body), call }, answer);
  return text.split("\n").flatMap((line) => (line === "" ? [] : [JSON.parse(line) as object]));
}

const fieldNames = fc.constantFrom(
  ..."compare success request_put requestTxn key lease version result prev_kv toString __proto__".split(" "),
);
const { wrongJson } = fc.letrec((tie) => ({
  wrongJson: fc.dictionary(
    fieldNames,
    fc.oneof({ maxDepth: 4 }, fc.jsonValue({ maxDepth: 1 }), tie("wrongJson"), fc.tuple(tie("wrongJson"))),
    { maxKeys: 3 },
  ),
}));

fuzz("JSON gateway", 150, async (holds) => {
  const wrong = fc.oneof(
    bodies,
    wrongJson.map((json) => Buffer.from(JSON.stringify(json))),
  );
  await holds(
    fc.asyncProperty(fc.constantFrom("/v3/unary", "/v3/stream"), wrong, pieceBytes, async (path, input, sizeBytes) => {
      for (const { code, error } of await answers(path, pieces(input, sizeBytes))) {
        expect(code ?? error?.code ?? codes.invalidArgument).toBe(codes.invalidArgument);
      }
    }),
  );
  await holds(
    fc.asyncProperty(
      fc.array(transactions, { maxLength: 3 }),
      fc.json(),
      pieceBytes,
      async (all, unknown, sizeBytes) => {
        const documents = all.map((request) => toJson(echoed, decode(echoed, encode(echoed, request))));
        const input = Buffer.from(documents.map((json) => JSON.stringify({ unknown, ...json })).join("\n"));
        expect(await answers("/v3/stream", pieces(input, sizeBytes))).toEqual(documents.map((result) => ({ result })));
      },
    ),
  );
});

test.each([
  ["an object with a field toString", '{"toString":0}'],
  ["lists within lists", "[".repeat(100_000) + "]".repeat(100_000)],
])("%s in place of a number is a malformed message", (_, json) => {
  expect(() => fromJson(kv.PutRequest, JSON.parse(`{"lease":${json}}`))).toThrow(MalformedMessage);
});

test("a message in many tiny parts is copied only a few times", () => {
  const received = new Received();
  const memories = new Set<unknown>();
  for (let count = 0; count < 50_000; count++) {
    received.add(Buffer.of(count));
    memories.add(received.bytes.buffer);
  }
  expect(memories.size).toBeLessThan(20);
  expect(received.take(50_000).every((byte, index) => byte === index % 256)).toBe(true);
});

test("parts are joined without writing into the memory behind them", () => {
  const received = new Received();
  const arrived = Buffer.from("abcdef");
  for (const part of ["1234", "5"]) received.add(Buffer.from(part));
  received.take(5);
  for (const part of [arrived.subarray(0, 2), Buffer.from("x")]) received.add(part);
  expect([String(received.bytes), String(arrived)]).toEqual(["abx", "abcdef"]);
});

test("fields of a later version of etcd are skipped, whatever their type", () => {
  const unknown = [Buffer.of(120, 128, 1), Buffer.alloc(9, 121), Buffer.of(122, 2, 255, 255), Buffer.alloc(5, 125)];
  const read = decode(kv.PutRequest, Buffer.concat([...unknown, Buffer.of(10, 1, 97)]));
  expect(read).toEqual({ ...kv.PutRequest.empty, key: Buffer.from("a") });
});

test.each([
  ["a key that is a number", [18, 4, 18, 2, 8, 1], "wrong wireType = 0 for field key"],
  ["a key that is longer than its put", [18, 5, 18, 2, 10, 1, 97], "unexpected EOF"],
  ["a put that is longer than its transaction", [18, 9, 18, 0], "unexpected EOF"],
])("%s is malformed", (_, request, why) => {
  expect(() => decode(TxnRequest, Buffer.from(request))).toThrow(why);
});

test("in JSON, null means the default, and neither a text is a flag nor a number above 64 bits an id", () => {
  expect(fromJson(kv.PutRequest, { lease: null, value: null })).toEqual(kv.PutRequest.empty);
  for (const json of [{ ignore_value: "false" }, { lease: String(2n ** 64n + 1n) }])
    expect(() => fromJson(kv.PutRequest, json)).toThrow(MalformedMessage);
});

const folder = mkdtempSync(join(tmpdir(), "synod-parsers-"));
afterAll(() => rmSync(folder, { recursive: true }));

async function database(): Promise<Buffer> {
  const keys = new KeyEntries();
  const record = { key: Buffer.from("key"), createRevision: 2, version: 1, lease: 0n };
  keys.add(
    encodeKeys(
      [10, 3000, 10, 5000, 10].map((size, index) => ({ ...record, value: Buffer.alloc(size), modRevision: 2 + index })),
    ),
  );
  const name = Buffer.from("name");
  const only = (value: Buffer, key = name) => entriesOf([[key, value]]);
  const { pages } = await boltFile(
    new Map([
      [buckets.keys, await keys.sorted()],
      [buckets.leases, only(encode(StoredLease, { ID: 1n, TTL: 5 }))],
      [buckets.users, only(encode(StoredUser, { name, roles: ["role"] }))],
      [buckets.roles, only(encode(StoredRole, { name, keyPermission: [{ key: name }] }))],
      [buckets.auth, only(Buffer.alloc(8, 1), Buffer.from("authRevision"))],
      [buckets.meta, only(Buffer.alloc(17), Buffer.from("finishedCompactRev"))],
    ]),
  );
  return Buffer.concat([...pages]);
}

const intact = await database();
/** Most of a page is empty, so the changes are near bytes that are in use. */
const used = [...intact.keys()].filter((at) => intact[at] !== 0);
const changes = fc.array(fc.tuple(fc.constantFrom(...used), fc.nat(7), fc.oneof(fc.nat(16), fc.nat(255))), {
  maxLength: 4,
});

fuzz("snapshots", 200, (holds) =>
  holds(
    fc.asyncProperty(changes, fc.option(fc.nat(intact.length), { freq: 2 }), async (all, length) => {
      const file = Buffer.from(intact);
      for (const [at, behind, byte] of all) file[at + behind] = byte;
      const isCut = length !== null && all.length === 0;
      writeFileSync(join(folder, "db"), isCut ? file.subarray(0, length) : file);
      await using opened = await open(join(folder, "db"));
      const snapshot = orRefused(NoBoltFile, () => new EtcdSnapshot(opened.fd));
      const read = orRefused(NoBoltFile, () => [...(snapshot?.changes() ?? [])]);
      if (all.length === 0 && !isCut) expect(read).toHaveLength(5);
      orRefused(NoBoltFile, () => [...(snapshot?.leases() ?? [])]);
      orRefused(NoBoltFile, () => snapshot?.accounts());
      orRefused(NoBoltFile, () => snapshot?.compacted());
    }),
  ),
);
