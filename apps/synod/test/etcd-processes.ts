/** Starts three processes that serve clients of etcd, with a delay between them, and calls them. */
import { freePorts } from "@synod/transports/network";
import { once } from "node:events";
import { connect, type ClientHttp2Session } from "node:http2";
import { join } from "node:path";
import { createInterface } from "node:readline";
import { buffer, json, text } from "node:stream/consumers";
import { Worker } from "node:worker_threads";
import { expect, onTestFinished } from "vitest";
import { newFolder, Program } from "./program.ts";
import type { Relays } from "./relay-thread.ts";
import { runHere } from "./run-here.ts";

export type Answer = Readonly<Record<string, unknown>>;
type Headers = Readonly<Record<string, string>>;

/** The contents of the fields with this number in a message of Protocol Buffers. */
function fieldsOf(message: Buffer, wanted: number): readonly Buffer[] {
  let at = 0;
  const varint = (): number => {
    const byte = message.readUInt8(at++);
    return byte < 128 ? byte : byte - 128 + 128 * varint();
  };
  const found: Buffer[] = [];
  while (at < message.length) {
    const tag = varint();
    const length = varint();
    if (tag === 8 * wanted + 2) found.push(message.subarray(at, at + length));
    if (tag % 8 === 2) at += length;
  }
  return found;
}

export class Member {
  readonly node: Program;
  readonly #session: ClientHttp2Session;

  constructor(node: Program, port: number) {
    this.node = node;
    this.#session = connect(`http://127.0.0.1:${port}`).on("error", () => undefined);
    onTestFinished(() => this.#session.destroy());
  }

  async post(path: string, body: object = {}, headers: Headers = {}): Promise<Answer> {
    return (await json(this.#request(path, headers).end(JSON.stringify(body)))) as Answer;
  }

  /** The values of the keys from "l" up to "m", over gRPC. */
  async list(): Promise<readonly Buffer[]> {
    const headers = { ":method": "POST", ":path": "/etcdserverpb.KV/Range", "content-type": "application/grpc" };
    const answer = await buffer(this.#session.request(headers).end(Buffer.from("\0\0\0\0\x06\n\x01l\x12\x01m")));
    expect(answer.readUInt32BE(1)).toBe(answer.length - 5);
    return fieldsOf(answer.subarray(5), 2).flatMap((record) => fieldsOf(record, 5));
  }

  async get(path: string): Promise<unknown> {
    const request = this.#session.request({ ":path": path });
    return new Promise((resolve) => request.resume().once("response", (headers) => resolve(headers[":status"])));
  }

  /** How many reads the server has sent to the replica of its node, including long polls. */
  async replicaReads(): Promise<number> {
    const page = await text(this.#session.request({ ":path": "/metrics" }));
    return Number(/"stale_read"\S* (\d+)/.exec(page)?.[1]);
  }

  async elections(): Promise<number> {
    const page = await text(this.#session.request({ ":path": "/metrics" }));
    return Number(/^etcd_server_leader_changes_seen_total\S* (\d+)/m.exec(page)?.[1]);
  }

  async bytesToNodes(): Promise<number> {
    const page = await text(this.#session.request({ ":path": "/metrics" }));
    const counts = page.matchAll(/^etcd_network_peer_sent_bytes_total\S* (\d+)/gm);
    return [...counts].reduce((sum, [, bytes]) => sum + Number(bytes), 0);
  }

  stream(path: string, headers: Headers = {}) {
    const request = this.#request(path, headers).on("error", () => undefined);
    const lines = createInterface({ input: request })
      .on("error", () => undefined)
      [Symbol.asyncIterator]();
    return {
      send: (bodies: readonly object[]) => request.write(bodies.map((body) => JSON.stringify(body)).join("")),
      next: async () => JSON.parse(String((await lines.next()).value)) as { result?: Answer; error?: Answer },
    };
  }

  #request(path: string, headers: Headers) {
    return this.#session.request({ ":method": "POST", ":path": `/v3/${path}`, ...headers });
  }
}

async function startRelays(workerData: Relays): Promise<void> {
  const relays = new Worker(new URL("relay-thread.ts", import.meta.url), { workerData });
  onTestFinished(async () => void (await relays.terminate()));
  await once(relays, "message");
}

/** Returns a function that starts a node. Each message to or from a node takes `delayMs`. */
export async function newCluster(
  delayMs: number,
  ...flags: readonly string[]
): Promise<(node: number) => Promise<Member>> {
  const folder = newFolder();
  const ports = await freePorts(9);
  const portsOf = (node: number) => ports.slice(3 * node - 3, 3 * node) as [number, number, number];
  const routes = [1, 2, 3].map(portsOf).map(([port, target]) => ({ port, target }));
  if (delayMs > 0) await startRelays({ delayMs, routes });
  const hosts = [1, 2, 3].flatMap((node) => ["--host", `${node}=127.0.0.1:${portsOf(node)[0]}`]);
  expect(await runHere(["init", "--dir", folder, ...hosts])).toMatchObject({ code: 0 });
  return async (node) => {
    const [advertised, behindRelay, etcd] = portsOf(node);
    const listen = delayMs > 0 ? behindRelay : advertised;
    const program = new Program(
      ...["node", "--config", join(folder, `node${node}`, "node.yaml"), "--listen", `127.0.0.1:${listen}`],
      ...["--observe", "127.0.0.1:0", "--etcd", `127.0.0.1:${etcd}`, "--etcd-tls", "plain", ...flags],
    );
    await program.noticed(/clients of etcd are served/);
    return new Member(program, etcd);
  };
}
