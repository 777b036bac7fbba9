/** Runs all clients of etcd's protocol, and has their history judged. */
import type { Randomness } from "@synod/world/internal";
import { join } from "node:path";
import { until, wait } from "../until.ts";
import { EtcdClient, type Servers } from "./client/client.ts";
import { Connection } from "./client/connection.ts";
import { revisionOf } from "./client/messages.ts";
import { only } from "./client/results.ts";
import { judgedKeys } from "./history.ts";
import type { EtcdContext } from "./load/context.ts";
import { useKeys } from "./load/keys.ts";
import { shareLeases, takeLocks } from "./load/leases.ts";
import { enableLogins, useLogins } from "./load/logins.ts";
import { maintain } from "./load/maintenance.ts";
import { streamMs, watchAll, watchSome } from "./load/watches.ts";
import { Recorder, type EtcdTally } from "./recorder.ts";

export interface EtcdLoadOptions {
  readonly servers: Servers;
  readonly folder: string;
  readonly randomness: Randomness;
  readonly tally: EtcdTally;
  /** Aborts when the run ends early, also after `fails`. */
  readonly stop: AbortSignal;
  /** A client has found a violation, or could not go on. */
  readonly fails: (who: string, failure: unknown) => void;
}

type Work = (context: EtcdContext) => Promise<void>;

/** The name and number of the clients of each kind. */
const clients: readonly (readonly [name: string, count: number, work: Work])[] = [
  ["keys", 6, useKeys],
  ["leases", 3, shareLeases],
  ["locks", 3, takeLocks],
  ["watches", 3, (context) => watchSome(context, streamMs.long)],
  ["resumes", 2, (context) => watchSome(context, streamMs.short)],
  ["maintenance", 1, maintain],
  ["logins", 1, useLogins],
];
const checkMs = 500;

export class EtcdLoad {
  readonly #options: EtcdLoadOptions;
  readonly #recorder: Recorder;
  readonly #leases: bigint[] = [];
  /** For each address, the client that checks whether its node serves. It keeps its token. */
  readonly #probes = new Map<string, EtcdClient>();

  private constructor(options: EtcdLoadOptions, revision: number) {
    this.#options = options;
    this.#recorder = new Recorder(join(options.folder, "etcd-history.jsonl"), revision, options.tally);
  }

  /** Prepares a new cluster, before any fault. */
  static async open(options: EtcdLoadOptions): Promise<EtcdLoad> {
    const { servers, stop } = options;
    const connection = await firstConnection(servers, stop);
    using _ = { [Symbol.dispose]: () => connection.close() };
    const revision = revisionOf(
      only(await connection.call("etcdserverpb.KV/Range", { 1: judgedKeys.key }, { deadlineMs: 60_000 })),
    );
    await enableLogins(connection);
    return new EtcdLoad(options, revision);
  }

  /** Works until `last` aborts, and resolves when the whole history is judged. */
  async run(last: AbortSignal): Promise<void> {
    using _ = this.#recorder;
    const over = new AbortController();
    const judging = [
      this.#start("the watch of all keys", watchAll, over.signal),
      this.#start("the judge", (context) => this.#judge(context), over.signal),
    ];
    await Promise.all(
      clients.flatMap(([name, count, work]) =>
        Array.from({ length: count }, (_, index) => this.#start(`${name}${index + 1}`, work, last)),
      ),
    );
    await this.#start("the last read", (context) => this.#finish(context), last);
    over.abort();
    await Promise.all(judging);
  }

  /** Resolves when each of these nodes has answered a read. Rejects if one does not. */
  async serves(addresses: readonly string[]): Promise<void> {
    const { servers, stop } = this.#options;
    for (const address of this.#probes.keys()) if (!addresses.includes(address)) this.#probes.delete(address);
    for (const address of addresses) {
      const context = { ...this.#context("probe", stop), servers: { ...servers, addresses: () => [address] } };
      using client = this.#probes.get(address) ?? new EtcdClient(context, "writer");
      this.#probes.set(address, client);
      await until(
        `the node at ${address} to answer etcd's clients`,
        async () => (await readAll(client)) !== undefined,
        stop,
      );
    }
  }

  async #start(name: string, work: Work, last: AbortSignal): Promise<void> {
    await work(this.#context(name, last)).catch((failure: unknown) => this.#options.fails(name, failure));
  }

  #context(name: string, last: AbortSignal): EtcdContext {
    const { servers, randomness, stop } = this.#options;
    const recorder = this.#recorder;
    const leases = this.#leases;
    return {
      name,
      servers,
      recorder,
      leases,
      randomness: randomness.stream(name),
      last: AbortSignal.any([last, stop]),
      stop,
    };
  }

  /** The history would grow without being judged if the watch of all keys stood still. */
  async #judge({ recorder, last }: EtcdContext): Promise<void> {
    while (!last.aborted) {
      const { revision } = recorder;
      await until(`the watch of all keys to report revision ${revision + 1}`, () => recorder.revision > revision, last);
      recorder.check();
      await wait(checkMs, last);
    }
  }

  /** The last read shows that no write is lost. */
  async #finish(context: EtcdContext): Promise<void> {
    const { recorder, stop } = context;
    using client = new EtcdClient(context, "writer");
    let revision = Infinity;
    await until("an answer", async () => (revision = (await readAll(client)) ?? Infinity) < Infinity, stop);
    await until(`the watch of all keys to report revision ${revision}`, () => recorder.revision >= revision, stop);
    if (!stop.aborted) recorder.check(true);
  }
}

/** Resolves with the revision, if the read is answered. */
async function readAll(client: EtcdClient): Promise<number | undefined> {
  const result = await client.run({ kind: "range", ...judgedKeys, revision: 0 });
  return result.kind === "answered" ? result.revision : undefined;
}

/** A node takes part in the cluster a moment before it serves etcd's protocol. */
async function firstConnection({ addresses, tls }: Servers, stop: AbortSignal): Promise<Connection> {
  const [address = ""] = addresses();
  const isOpen = (connection: Connection): true => (connection.close(), true);
  await until(`a connection to ${address}`, () => Connection.open(address, tls).then(isOpen, () => false), stop);
  return Connection.open(address, tls);
}
