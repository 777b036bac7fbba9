/**
 * etcd's Watch service: many watches in one stream.
 */
import { Semaphore } from "async-mutex";
import { clearInterval, setInterval } from "node:timers";
import { whenAborted } from "../close-signal.ts";
import { codes, etcdError, nameOfCode } from "../errors.ts";
import { WatchRequest, WatchResponse, type WatchCreateRequest } from "../messages/watch.ts";
import type { Draft, Message } from "../protobuf/message.ts";
import { afterFirst, split } from "../protobuf/split.ts";
import { mostMessageBytes } from "../server/grpc.ts";
import { maxTimerMs, stream, type Call, type Method, type Send } from "../server/method.ts";
import type { Peer } from "../server/peer.ts";
import type { Requests } from "../server/requests.ts";
import { isOpen } from "../ranges.ts";
import { isRefusal } from "../store.ts";
import type { Feed } from "../watch/feed.ts";
import { Watcher, type WatchId } from "./watcher.ts";
import { asked, grpcErrorOf, readOptionsOf } from "../server/asking.ts";
import { keyRange } from "./conversions.ts";
import type { Context } from "./context.ts";

/** The id in answers that concern no watch, or all watches of a stream. */
const noWatch = -1;

/**
 * How often watches that want it receive a progress notification, in milliseconds. etcd uses the same time in
 * Kubernetes.
 */
const defaultProgressMs = 5000;

/** How many watches of a stream are created at the same time. Each needs an answer from the store first. */
const maxCreating = 256;

/** How many watches of a stream may read or send their first message of earlier changes. Each such message is stored until the client reads it. */
const maxPastReads = 8;

/** How much memory the watches of one connection may take, and what a watch takes beside its keys. */
const maxWatchBytes = 128 * 1024 * 1024;
const watchBytes = 1024;

/** How many watches that a compaction has ended a stream remembers. Some clients never cancel them. */
const maxCompacted = 65_536;

/** The events of a fragment leave room for its other fields. */
const maxFragmentBytes = mostMessageBytes - 128;

/** The memory that the watches of a connection take, on all its streams. */
interface Usage {
  sizeBytes: number;
}

export function watchMethods(context: Context, progressMs = defaultProgressMs): readonly Method[] {
  const usages = new WeakMap<Peer, Usage>();
  return [
    stream("/etcdserverpb.Watch/Watch", ["/v3/watch"], WatchRequest, WatchResponse, async (requests, send, call) => {
      const usage = usages.get(call.peer) ?? { sizeBytes: 0 };
      usages.set(call.peer, usage);
      const watches = new WatchStream(context, send, call, usage);
      const ticking = setInterval(() => void watches.tellProgress(), Math.min(progressMs, maxTimerMs));
      try {
        // The client may have sent all its requests, but still wants to receive changes.
        const gone = whenAborted(call.signal);
        await Promise.race([watches.serve(requests).then(() => gone), gone, watches.failure]);
      } catch (failure) {
        throw isOverload(failure) ? etcdError("timeout") : failure;
      } finally {
        clearInterval(ticking);
        watches.close();
      }
    }),
  ];
}

class WatchStream {
  readonly #context: Context;
  readonly #feed: Feed;
  readonly #send: Send<Draft<typeof WatchResponse>>;
  readonly #call: Call;
  readonly #usage: Usage;
  readonly #watchers = new Map<WatchId, Watcher>();
  /** etcd also confirms the cancellation of these watches, and Go's client keeps their ids until then. */
  readonly #compacted = new Set<WatchId>();
  readonly #pastReads = new Semaphore(maxPastReads);
  readonly #backlogSends = new Semaphore(1);
  readonly #failed = Promise.withResolvers<never>();
  #nextId = 0;
  /** Resolves when the watches that were requested until now are created. */
  #created: Promise<void> = Promise.resolve();
  #creating = 0;
  #room: Promise<void> | undefined;
  #isProgressWanted = false;
  #isAnsweringProgress = false;
  #isTellingProgress = false;
  #isClosed = false;

  constructor(context: Context, send: Send<Draft<typeof WatchResponse>>, call: Call, usage: Usage) {
    this.#context = context;
    this.#feed = context.feed;
    this.#send = send;
    this.#call = call;
    this.#usage = usage;
    this.#failed.promise.catch(() => undefined);
  }

  /** Rejects when the store cannot deliver changes any more. */
  get failure(): Promise<never> {
    return this.#failed.promise;
  }

  async serve(requests: Requests<Message<typeof WatchRequest>>): Promise<void> {
    await requests(async ({ create_request, cancel_request, progress_request }) => {
      if (create_request !== undefined) {
        this.#created = this.#createAfter(this.#created, create_request);
        this.#created.catch((failure: unknown) => this.#failed.reject(failure));
        if (this.#creating >= maxCreating) await this.#created;
        return;
      }
      await this.#created;
      if (cancel_request !== undefined) await this.#cancel(cancel_request.watch_id);
      else if (progress_request !== undefined) void this.#answerProgress();
    });
    await this.#created;
  }

  close(): void {
    this.#isClosed = true;
    for (const watcher of this.#watchers.values()) this.#remove(watcher);
  }

  /** Clients expect the answers in the order of their requests. */
  async #createAfter(earlier: Promise<void>, request: Message<typeof WatchCreateRequest>): Promise<void> {
    this.#creating += 1;
    try {
      // As in etcd, a watch begins at the revision of its own member, so it needs no majority.
      const reached = asked(this.#context.store.status(readOptionsOf(this.#call, true))).then(async (status) => {
        await this.#feed.reach(status.revision);
        return status;
      });
      const [{ compacted }] = await Promise.all([reached, earlier]);
      const { start_revision: start } = request;
      await this.#create(request, start > 1 && start - 1 < compacted);
    } finally {
      this.#creating -= 1;
    }
  }

  async #create(request: Message<typeof WatchCreateRequest>, isPastCompacted: boolean): Promise<void> {
    const { start_revision: start } = request;
    const reason =
      start < 0 ? etcdError("compacted").message : ((await this.#accessRefusal(request)) ?? this.#refusal(request));
    if (this.#isClosed) return;
    // The feed has continued meanwhile, and a compaction may have removed the changes before its position.
    const { position } = this.#feed;
    if (reason !== undefined) {
      const refused = { watch_id: noWatch, created: true, canceled: true, cancel_reason: reason };
      return this.#write(position, refused);
    }
    const id = request.watch_id === 0 ? this.#freeId() : request.watch_id;
    const named = { watch_id: id };
    const watcher: Watcher = new Watcher(
      id,
      // Otherwise, the keys would keep everything in memory that was received with them.
      { ...request, key: new Uint8Array(request.key), range_end: new Uint8Array(request.range_end) },
      start === 0 ? position + 1 : start,
      this.#context,
      {
        send: (answer, revision) =>
          watcher.request.fragment && answer.length > maxFragmentBytes
            ? this.#writeEvents(watcher, afterFirst(answer), revision, true)
            : this.#answer(named, answer, true),
        sendPast: (events, revision) => this.#writeEvents(watcher, events, revision),
        room: async () => this.#room,
        hasRoom: () => this.#room === undefined,
        pastReads: this.#pastReads,
        backlogSends: this.#backlogSends,
        failed: (failure) => this.#fail(watcher, failure),
      },
    );
    this.#watchers.set(id, watcher);
    this.#compacted.delete(id);
    this.#usage.sizeBytes += sizeOf(request);
    const room = this.#write(position, { watch_id: id, created: true });
    watcher.start(isPastCompacted);
    await room;
  }

  #refusal({ watch_id: id, key, range_end: end }: Message<typeof WatchCreateRequest>): string | undefined {
    if (end.length > 0 && !isOpen(end) && Buffer.compare(key, end) >= 0) return "mvcc: watcher range is empty";
    if (id !== 0 && this.#watchers.has(id)) return "mvcc: duplicate watch ID provided on the WatchStream";
    if (this.#usage.sizeBytes >= maxWatchBytes) return "synod: too many watches on this connection";
    return undefined;
  }

  async #accessRefusal({ key, range_end: end }: Message<typeof WatchCreateRequest>): Promise<string | undefined> {
    try {
      const caller = await this.#context.access.of(this.#call);
      caller.requireRead(keyRange({ key: key.length === 0 ? Uint8Array.of(0) : key, range_end: end }));
      return undefined;
    } catch (failure) {
      const { code, message } = grpcErrorOf(failure);
      // The text that Go creates for a gRPC error.
      return `rpc error: code = ${nameOfCode(code)} desc = ${message}`;
    }
  }

  #freeId(): number {
    while (this.#watchers.has(this.#nextId)) this.#nextId += 1;
    return this.#nextId++;
  }

  async #cancel(id: WatchId): Promise<void> {
    const watcher = this.#watchers.get(id);
    if (watcher !== undefined) this.#remove(watcher);
    else if (!this.#compacted.delete(id)) return;
    await this.#write(this.#feed.position, { watch_id: id, canceled: true });
  }

  #remove(watcher: Watcher): void {
    watcher.close();
    if (this.#watchers.delete(watcher.id)) this.#usage.sizeBytes -= sizeOf(watcher.request);
  }

  #fail(watcher: Watcher, failure: unknown): void {
    if (!isRefusal(failure, "compacted")) return this.#failed.reject(grpcErrorOf(failure));
    this.#remove(watcher);
    if (this.#compacted.size < maxCompacted) this.#compacted.add(watcher.id);
    void this.#write(0, { watch_id: watcher.id, canceled: true, compact_revision: failure.revision });
  }

  /** Sends one progress notification for all watches, when each of them has sent all changes up to that point. */
  async #answerProgress(): Promise<void> {
    this.#isProgressWanted = true;
    if (this.#isAnsweringProgress) return;
    this.#isAnsweringProgress = true;
    try {
      // A request that arrives meanwhile may follow a later write, so it needs a new answer.
      while (this.#isProgressWanted && !this.#isClosed) {
        this.#isProgressWanted = false;
        await this.#feed.reach(await this.#context.revision(this.#call));
        const watchers = [...this.#watchers.values()];
        this.#isProgressWanted ||= watchers.some(({ isAhead }) => isAhead);
        const areCurrent = watchers.every(({ isCurrent }) => isCurrent);
        if (areCurrent && !this.#isClosed) await this.#write(this.#feed.position, { watch_id: noWatch });
      }
    } catch (failure) {
      // Without a majority there is no progress to report. The watches continue when the cluster does.
      const error = grpcErrorOf(failure);
      if (error.code !== codes.unavailable && !isOverload(error)) this.#failed.reject(error);
    } finally {
      this.#isAnsweringProgress = false;
    }
  }

  /** A member without a leader stays silent, because its clients would believe that they have missed nothing. */
  async tellProgress(): Promise<void> {
    const isWanted = [...this.#watchers.values()].some(({ request }) => request.progress_notify);
    if (!isWanted || this.#isTellingProgress) return;
    this.#isTellingProgress = true;
    try {
      if (!(await this.#context.leader.isPresent())) return;
      for (const watcher of this.#watchers.values()) {
        if (watcher.request.progress_notify && watcher.isCurrent && !watcher.isBusy) {
          // Otherwise the same first watches would fill the buffer each time.
          const room = this.#write(this.#feed.position, { watch_id: watcher.id });
          if (room !== undefined) await room;
        } else watcher.isBusy = false;
      }
    } finally {
      this.#isTellingProgress = false;
    }
  }

  #writeEvents(
    { id, request }: Watcher,
    events: Buffer,
    revision: number,
    isShared = false,
  ): Promise<void> | undefined {
    const header = this.#context.header(revision);
    const parts = request.fragment ? [...split(events, maxFragmentBytes)] : [events];
    for (const part of parts)
      void this.#answer({ header, watch_id: id, fragment: part !== parts.at(-1) }, part, isShared);
    return this.#room;
  }

  #write(revision: number, response: Draft<typeof WatchResponse>): Promise<void> | undefined {
    return this.#answer({ ...response, header: this.#context.header(revision) });
  }

  #answer(response: Draft<typeof WatchResponse>, rest?: Buffer, isShared = false): Promise<void> | undefined {
    const room = this.#send(response, rest, isShared);
    if (room !== undefined && this.#room === undefined) {
      this.#room = room.then(() => {
        this.#room = undefined;
      });
    }
    return this.#room;
  }
}

/** etcd never ends a stream of watches with this error. Go's client would give them all up, while it resumes them after a timeout. */
function isOverload(failure: unknown): boolean {
  return grpcErrorOf(failure).reason === "tooManyRequests";
}

function sizeOf({ key, range_end: end }: Message<typeof WatchCreateRequest>): number {
  return watchBytes + key.length + end.length;
}
