/** Copies a running etcd into a store, and then each of its changes, until the operator switches over. */
import type { KeyChange } from "@synod/store/internal";
import { clearTimeout, setTimeout } from "node:timers";
import { setTimeout as sleep } from "node:timers/promises";
import { crc32 } from "node:zlib";
import { callEach } from "../call-each.ts";
import { codes, GrpcError } from "../errors.ts";
import { LeaseLeasesRequest, LeaseLeasesResponse } from "../messages/lease.ts";
import { WatchRequest, WatchResponse } from "../messages/watch.ts";
import { EtcdConnection, isTemporary, type EtcdAddress } from "../remote/connection.ts";
import { leaseIn } from "../remote/lease.ts";
import { withMajorityFirst } from "../remote/majority-first.ts";
import { presentHeader } from "../remote/present-header.ts";
import { changeOf } from "../snapshot/read-snapshot.ts";
import { endedLease } from "../snapshot/read-store.ts";
import type { EtcdStore } from "../store.ts";
import { temporarySnapshot } from "./import-from-etcd.ts";
import { ImportRefused } from "./import-refused.ts";
import { Importer } from "./importer.ts";

export interface Followed {
  /** The last revision of etcd that is copied; 0 before the first one. */
  readonly revision: number;
  /** How many later revisions etcd has; undefined while that is unknown. */
  readonly behind: number | undefined;
}

export type FollowProgress =
  | { readonly phase: "downloading"; readonly receivedBytes: number }
  | { readonly phase: "copying"; readonly copied: number; readonly keys: number }
  | ({ readonly phase: "following" } & Followed);

export interface FollowOptions {
  /** Ends the import. It first copies the changes that etcd has by then, for at most 10 seconds. */
  readonly signal: AbortSignal;
  readonly onProgress?: ((progress: FollowProgress) => void) | undefined;
  /** Gets what the operator must know, for example that the connection is lost. */
  readonly onNotice?: ((text: string) => void) | undefined;
}

/** How often etcd is asked for its revision and leases, in milliseconds. */
const pollMs = 500;
/** How long it has to answer. If a member goes silent at the switch-over, another one must be asked within `stopMs`. */
const answerMs = 4000;
const reconnectMs = 500;
const stopMs = 10_000;
/** While it stops, it asks more often. */
const stoppingPollMs = 20;

/**
 * Imports an etcd like `importFromEtcd`, and then keeps copying its changes, deletions and leases. It waits for etcd and
 * for the store when they are down. Resolves after the signal has fired; `behind` is 0 then if everything was copied.
 */
export async function followEtcd(address: EtcdAddress, store: EtcdStore, options: FollowOptions): Promise<Followed> {
  const ended = new AbortController();
  let timer: NodeJS.Timeout | undefined;
  const stop = (): void => void (timer = setTimeout(() => ended.abort(), stopMs));
  options.signal.throwIfAborted();
  options.signal.addEventListener("abort", stop);
  using importer = new Importer(store, { deadlineMs: Infinity, signal: ended.signal, onNotice: options.onNotice });
  try {
    const hasCaughtUp = await new Follower(importer, options, ended.signal).run(address);
    if (hasCaughtUp) await importer.requireKept();
    await importer.leases.renewAll();
    return { revision: importer.through, behind: hasCaughtUp ? 0 : undefined };
  } catch (failure) {
    if (!ended.signal.aborted) throw failure;
    return { revision: importer.through, behind: undefined };
  } finally {
    options.signal.removeEventListener("abort", stop);
    clearTimeout(timer);
    ended.abort();
  }
}

class Follower {
  readonly #importer: Importer;
  readonly #options: FollowOptions;
  /** Fires when the time for stopping is over. */
  readonly #ended: AbortSignal;
  #needsSnapshot = true;
  #clusterId: bigint | undefined;
  #isLost = false;
  /** The fingerprints of the changes in the last copied revision, unless that came from a snapshot. */
  #lastChanges: ReadonlySet<number> | undefined;
  /** The end of the last write. The watch and the poll take turns, so that no lease is revoked as it gets a key. */
  #written: Promise<void> = Promise.resolve();

  constructor(importer: Importer, options: FollowOptions, ended: AbortSignal) {
    this.#importer = importer;
    this.#options = options;
    this.#ended = ended;
  }

  /** Resolves after the signal has fired, with whether everything is copied. */
  async run(address: EtcdAddress): Promise<boolean> {
    let { endpoints } = await withMajorityFirst(address, this.#ended);
    let lastAttempts = endpoints.length;
    for (;;) {
      try {
        using etcd = await EtcdConnection.open({ ...address, endpoints }, this.#ended);
        // A member that answers may still be cut off from the others, so the next attempt begins with another one.
        endpoints = [...endpoints.filter((each) => each !== etcd.endpoint), etcd.endpoint];
        if (await this.#follow(etcd)) return true;
      } catch (failure) {
        // If etcd has never answered, the address is probably wrong.
        if (!isTemporary(failure) || this.#clusterId === undefined) throw failure;
        if (this.#ended.aborted || (this.#options.signal.aborted && --lastAttempts === 0)) return false;
        if (!this.#isLost) this.#options.onNotice?.(`lost etcd, trying again: ${failure.message}`);
        this.#isLost = true;
        this.#options.onProgress?.({ phase: "following", revision: this.#importer.through, behind: undefined });
        this.#importer.leases.requireAlive();
        await sleep(reconnectMs);
      }
    }
  }

  /** Resolves with true when it is done, and with false if it needs a new snapshot. */
  async #follow(etcd: EtcdConnection): Promise<boolean> {
    const closed = new AbortController();
    closed.signal.addEventListener("abort", () => etcd[Symbol.dispose]());
    this.#ended.addEventListener("abort", () => closed.abort(), { signal: closed.signal });
    let tasks: readonly Promise<boolean>[] = [];
    try {
      await this.#revisionOf(etcd);
      if (this.#isLost) this.#options.onNotice?.(`connected to etcd again at ${etcd.endpoint}`);
      this.#isLost = false;
      if (this.#needsSnapshot) await this.#copySnapshot(etcd);
      tasks = [this.#watch(etcd), this.#poll(etcd, closed.signal)];
      return await Promise.race(tasks);
    } finally {
      closed.abort();
      // The next watch must start after the last write. The task that ends second only fails for the closed connection.
      await Promise.allSettled(tasks);
    }
  }

  async #copySnapshot(etcd: EtcdConnection): Promise<void> {
    const { onProgress } = this.#options;
    await this.#importer.copySnapshot(
      () => temporarySnapshot(etcd, (receivedBytes) => onProgress?.({ phase: "downloading", receivedBytes })),
      (copied, keys) => onProgress?.({ phase: "copying", copied, keys }),
    );
    this.#lastChanges = undefined;
    this.#needsSnapshot = false;
  }

  /** Copies each change. Resolves only if etcd has compacted changes that are not copied yet. */
  async #watch(etcd: EtcdConnection): Promise<false> {
    const all = Uint8Array.of(0);
    // Older versions of etcd drop the deletions of the very revision that they compact to. So the watch starts with the
    // last copied revision, which etcd refuses if it has compacted to the next one.
    const start = this.#importer.through;
    const request = { create_request: { key: all, range_end: all, start_revision: start, fragment: true } };
    let waiting: KeyChange[] = [];
    // One write for each answer could not keep up with an etcd that has several writers.
    for await (const answers of etcd.batches("/etcdserverpb.Watch/Watch", WatchRequest, WatchResponse, request, 0)) {
      const end = answers.find(({ canceled, compact_revision }) => canceled || compact_revision > 0);
      if (end !== undefined && end.compact_revision > 0) {
        this.#needsSnapshot = true;
        return false;
      }
      if (end !== undefined) throw new GrpcError(codes.unavailable, `etcd has ended the watch: ${end.cancel_reason}`);
      for (const { type, kv } of answers.flatMap(({ events }) => events)) {
        if (kv === undefined) continue;
        const change = changeOf(type === "PUT" ? "put" : "delete", kv);
        if (kv.mod_revision > start) waiting.push(change);
        else if (this.#lastChanges?.has(fingerprintOf(change)) === false)
          throw anotherEtcd(`its revision ${start} is not the one that was copied`);
      }
      // The last revision of a fragment may continue in the next one.
      const through = (waiting.at(-1)?.record.modRevision ?? 0) - (answers.at(-1)?.fragment === true ? 1 : 0);
      const complete = waiting.filter(({ record }) => record.modRevision <= through);
      waiting = waiting.slice(complete.length);
      if (complete.length === 0) continue;
      const leases = complete.map(({ record }) => record.lease);
      await this.#inTurn(async () => {
        await this.#addLeases(etcd, leases);
        await this.#importer.write(complete, through);
        const last = complete.filter(({ record }) => record.modRevision === through);
        this.#lastChanges = last.length === 0 ? undefined : new Set(last.map(fingerprintOf));
      });
    }
    throw new GrpcError(codes.unavailable, "etcd has ended the watch");
  }

  /** Reports the lag, and copies leases, which no watch reports. Resolves when it has caught up after the signal. */
  async #poll(etcd: EtcdConnection, closed: AbortSignal): Promise<true> {
    const { signal, onProgress } = this.#options;
    let lastRevision = Infinity;
    for (;;) {
      const isStopping = signal.aborted;
      const revision = await this.#revisionOf(etcd);
      if (isStopping) lastRevision = Math.min(lastRevision, revision);
      await this.#inTurn(() => this.#copyLeases(etcd));
      const { through, leases } = this.#importer;
      leases.requireAlive();
      onProgress?.({ phase: "following", revision: through, behind: Math.max(0, revision - through) });
      if (through >= lastRevision) return true;
      await sleep(signal.aborted ? stoppingPollMs : pollMs, undefined, { signal: closed });
    }
  }

  #inTurn(write: () => Promise<void>): Promise<void> {
    return (this.#written = this.#written.then(write, write));
  }

  /** Reads etcd's revision linearizably, which also shows that the member has a leader. */
  async #revisionOf(etcd: EtcdConnection): Promise<number> {
    const { through } = this.#importer;
    const header = await presentHeader(etcd, answerMs);
    const { revision = 0, cluster_id: clusterId = 0n } = header ?? {};
    this.#clusterId ??= clusterId;
    if (clusterId === this.#clusterId && revision >= through) return revision;
    throw anotherEtcd(`revision ${revision}, copied ${through}`);
  }

  async #copyLeases(etcd: EtcdConnection): Promise<void> {
    const path = "/etcdserverpb.Lease/LeaseLeases";
    const { leases } = await etcd.call(path, LeaseLeasesRequest, LeaseLeasesResponse, {}, answerMs);
    const ids = new Set(leases.map(({ ID }) => BigInt.asUintN(64, ID)));
    await this.#addLeases(etcd, ids);
    await this.#importer.leases.remove(this.#importer.leases.ids.filter((id) => !ids.has(id)));
  }

  async #addLeases(etcd: EtcdConnection, ids: Iterable<bigint>): Promise<void> {
    const { leases } = this.#importer;
    const unknown = [...new Set(ids)].filter((id) => id !== 0n && !leases.has(id));
    const added = await callEach(unknown, async (id) => (await leaseIn(etcd, id, answerMs)) ?? endedLease(id));
    await leases.requireNoCollision(added, () => false);
    await leases.add(added);
  }
}

function fingerprintOf({ record: { key, value, version } }: KeyChange): number {
  return crc32(value, crc32(key, crc32(`${version}`)));
}

function anotherEtcd(evidence: string): ImportRefused {
  const what = `etcd is another cluster now, or was restored from a backup (${evidence})`;
  return new ImportRefused(`${what}: import it into a new cluster`);
}
