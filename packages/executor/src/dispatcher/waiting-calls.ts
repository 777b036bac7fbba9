/** The requests and reads that wait for an executor. Each gets there once, however often its client repeats it. */
import { limits, type Address } from "@synod/protocol";
import { admission, EntryHeader, readNumberBytes, type Replica, type Respond } from "@synod/replica/internal";
import { byteString, ByteReader, DecodeError } from "@synod/wire/internal";
import type { Read } from "../turn.ts";

/** A turn gets requests and reads of about this size each. Those that it has no time for are copied again for the next. */
const turnBytes = 256 * 1024;
/** A copy of a slow read may cross its answer. So copies are ignored for this long afterwards. */
const crossingMs = 200;

export class WaitingRequests {
  readonly #replica: Replica;
  #arrived: Uint8Array[] = [];
  /** Each is the next one of its session. */
  #admitted: Uint8Array[] = [];
  #sizeBytes = 0;
  /** By session: the sequence after the admitted ones, while the replica has not applied them all. */
  readonly #next = new Map<number, number>();

  constructor(replica: Replica) {
    this.#replica = replica;
  }

  get isEmpty(): boolean {
    return this.#sizeBytes === 0;
  }

  /** Above the limit it is dropped, and its client repeats it. */
  add(request: Uint8Array): void {
    if (request.length < 4 || this.#sizeBytes + request.length > limits.queueBytes) return;
    this.#arrived.push(new Uint8Array(request));
    this.#sizeBytes += request.length;
  }

  /**
   * Only for the dispatcher in charge, because only its replica knows all requests that have run.
   *
   * @param whenCurrent calls back when the replica has all that is chosen now
   */
  admit(respond: Respond, whenCurrent: (then: () => void) => void): void {
    const unknown: Uint8Array[] = [];
    for (const request of this.#arrived.splice(0)) {
      const header = headerOf(request);
      // Another replica may have opened the session, in a slot that this one lacks.
      if (header !== undefined && this.#replica.findSession(header.session) === undefined) unknown.push(request);
      else this.#admit(request, header, respond);
    }
    if (unknown.length > 0) whenCurrent(() => unknown.forEach((each) => this.#admit(each, headerOf(each), respond)));
  }

  get next(): readonly Uint8Array[] {
    return firstOf(this.#admitted, ({ length }) => length);
  }

  taken(count: number): void {
    for (const { length } of this.#admitted.splice(0, count)) this.#sizeBytes -= length;
  }

  /** Drops those that wait for their turn. Clients repeat the ones that they still want. */
  dropAdmitted(): void {
    for (const request of this.#admitted.toReversed()) {
      const { session = 0, sequence = 0 } = headerOf(request) ?? {};
      this.#next.set(session, sequence);
    }
    this.taken(this.#admitted.length);
  }

  tidy(): void {
    for (const [id, next] of this.#next)
      if ((this.#replica.findSession(id)?.next ?? next) >= next) this.#next.delete(id);
  }

  clear(): void {
    this.#arrived = [];
    this.#admitted = [];
    this.#sizeBytes = 0;
    this.#next.clear();
  }

  #admit(request: Uint8Array, header: EntryHeader | undefined, respond: Respond): void {
    const { session = 0, sequence = 0, client = 0 } = header ?? {};
    const fate = header && admission(header, this.#replica.findSession(session), this.#next.get(session));
    if (fate === "run") {
      this.#admitted.push(request);
      this.#next.set(session, sequence + 1);
    } else this.#sizeBytes -= request.length;
    if (fate instanceof Uint8Array) respond(client, fate);
  }
}

export class WaitingReads {
  readonly #nowMs: () => number;
  #reads: (Read & { readonly name: string })[] = [];
  #sizeBytes = 0;
  /** The reads that are not answered yet, and whether a copy has come. */
  readonly #open = new Map<string, boolean>();
  readonly #ignoredUntilMs = new Map<string, number>();

  constructor(nowMs: () => number) {
    this.#nowMs = nowMs;
  }

  get isEmpty(): boolean {
    return this.#reads.length === 0;
  }

  /** Above the limits it is dropped, and its client repeats it. */
  add(client: Address, query: Uint8Array): void {
    const name = `${client} ${byteString(query.subarray(0, readNumberBytes))}`;
    if (this.#open.has(name)) return void this.#open.set(name, true);
    if (this.#ignoredUntilMs.size > 0 && this.#nowMs() < (this.#ignoredUntilMs.get(name) ?? 0)) return;
    if (this.#open.size >= limits.pendingReads || this.#sizeBytes + query.length > limits.queueBytes) return;
    this.#open.set(name, false);
    this.#reads.push({ client, query: new Uint8Array(query), name });
    this.#sizeBytes += query.length;
  }

  get next(): readonly Read[] {
    return firstOf(this.#reads, ({ query }) => query.length + 256).map(({ client, query }) => ({ client, query }));
  }

  /** Returns the function to call when their answers have left. */
  taken(count: number): () => void {
    const reads = this.#reads.splice(0, count);
    for (const { query } of reads) this.#sizeBytes -= query.length;
    return () => {
      for (const { name } of reads) {
        if (this.#open.get(name) === true) this.#ignoredUntilMs.set(name, this.#nowMs() + crossingMs);
        this.#open.delete(name);
      }
    };
  }

  tidy(): void {
    for (const [name, untilMs] of this.#ignoredUntilMs) if (untilMs <= this.#nowMs()) this.#ignoredUntilMs.delete(name);
  }

  clear(): void {
    this.#reads = [];
    this.#sizeBytes = 0;
    this.#open.clear();
  }
}

/** Undefined unless it is a valid request. */
function headerOf(request: Uint8Array): EntryHeader | undefined {
  const header = new EntryHeader();
  try {
    header.read(new ByteReader(request, 4));
  } catch (failure) {
    if (failure instanceof DecodeError) return undefined;
    throw failure;
  }
  return header.kind === "request" ? header : undefined;
}

/** The first calls that together have about `turnBytes`. */
function firstOf<Call>(calls: readonly Call[], sizeOf: (call: Call) => number): Call[] {
  let sizeBytes = 0;
  const last = calls.findIndex((call) => (sizeBytes += sizeOf(call)) >= turnBytes);
  return last === -1 ? [...calls] : calls.slice(0, last + 1);
}
