/** A light load from a native client and a client of etcd. Each writes the keys `load/CLIENT/0`, `/1`, ... one after the other. */
import type { RemoteCluster } from "@synod/client";
import { Etcd3, type IOptions } from "etcd3";
import { expect, onTestFinished, vi } from "vitest";
import { all, patiently, type Drill } from "./drill.ts";

const clients = ["native", "etcd"] as const;
type Client = (typeof clients)[number];

const deadlineMs = 10_000;

export class Load {
  /** For each client, when each of its writes was acknowledged, in milliseconds since 1970. */
  readonly acknowledged: Record<Client, number[]> = { native: [], etcd: [] };
  /** A write that fails is repeated. */
  readonly failures: unknown[] = [];
  readonly cluster: RemoteCluster;
  readonly etcd: Etcd3;
  #writing: Promise<unknown> | undefined;

  private constructor(cluster: RemoteCluster, etcd: Etcd3) {
    this.cluster = cluster;
    this.etcd = etcd;
    onTestFinished(async () => {
      const paused = this.pause();
      etcd.close();
      await cluster.close();
      await paused;
    });
  }

  /** Resolves when both clients have written. They stay connected until the test ends. */
  static async on(drill: Drill, etcd: Partial<IOptions> = {}): Promise<Load> {
    const hosts = all.map((index) => drill.etcdAddressOf(index));
    const defaultCallOptions = () => ({ deadline: Date.now() + deadlineMs });
    const load = new Load(await drill.connect(), new Etcd3({ hosts, defaultCallOptions, ...etcd }));
    await load.advance();
    return load;
  }

  /** Continues a paused load, and waits until each client has made this many further writes. */
  async advance(writes = 20): Promise<void> {
    const goals = clients.map((client) => [client, this.acknowledged[client].length + writes] as const);
    if (this.#writing === undefined) {
      const native = this.cluster.client();
      this.#writing = Promise.resolve();
      this.#writing = Promise.all([
        this.#write("native", (key) => native.put(key, key, { deadlineMs })),
        this.#write("etcd", (key) => this.etcd.put(key).value(key).exec()),
      ]);
    }
    for (const [client, goal] of goals) {
      const what = () => `writes of ${client}; last failure: ${String(this.failures.at(-1))}`;
      await vi.waitFor(() => expect(this.acknowledged[client].length, what()).toBeGreaterThanOrEqual(goal), patiently);
    }
  }

  /** Waits for the writes under way, which may have to reach their deadline. */
  async pause(): Promise<void> {
    const writing = this.#writing;
    this.#writing = undefined;
    await writing;
  }

  /**
   * Checks that a cluster has each client's first writes without a gap, among them all that were acknowledged before a time.
   * The load then continues after the writes that the cluster has.
   */
  async expectIn(cluster: RemoteCluster, beforeMs = Infinity): Promise<void> {
    await this.pause();
    const store = cluster.client();
    for (const client of clients) {
      const count = await store.count(`load/${client}/`, { deadlineMs: patiently.timeout });
      const keys = Array.from({ length: count }, (_, index) => `load/${client}/${index}`);
      expect(await Promise.all(keys.map((key) => store.get(key, { deadlineMs: patiently.timeout })))).toEqual(keys);
      expect(count).toBeGreaterThanOrEqual(this.acknowledged[client].filter((atMs) => atMs < beforeMs).length);
      this.acknowledged[client].splice(count);
    }
  }

  async #write(client: Client, put: (key: string) => Promise<unknown>): Promise<void> {
    const times = this.acknowledged[client];
    while (this.#writing !== undefined) {
      const dueMs = performance.now() + 40;
      await put(`load/${client}/${times.length}`).then(
        () => times.push(Date.now()),
        (failure: unknown) => this.failures.push(failure),
      );
      await vi.waitUntil(() => performance.now() >= dueMs, { ...patiently, interval: 20 });
    }
  }
}
