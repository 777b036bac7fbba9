/**
 * Whether this member reaches a leader, for calls with the metadata `hasleader` (`WithRequireLeader` in Go). A
 * linearizable read proves that it does. If that read is slow, the reports of the nodes decide, so that a busy cluster
 * does not count as one without a leader. Nothing is asked while no client needs to know.
 */
import { performance } from "node:perf_hooks";
import { clearInterval, setInterval } from "node:timers";
import { etcdError, type GrpcError } from "../errors.ts";
import { after, type Call, type Method } from "../server/method.ts";
import { longestMs } from "../server/asking.ts";
import { within } from "./within.ts";

/** How long a result is valid, and how often it is checked for streams, in milliseconds: etcd's election timeout. */
const validMs = 1000;
/** How long the read may take before the reports are requested, and how long these may take. */
const readMs = 250;
const reportsMs = 2000;
/** How long a call waits for the read while the leader is known to be missing. It may just have returned. */
const returnMs = 50;
/** After how many election timeouts without a leader streams end, as in etcd. An election takes less time. */
const maxTimeouts = 3;

export interface LeaderSigns {
  /** A linearizable read. */
  readonly read: (deadlineMs: number) => Promise<unknown>;
  /** Whether a node that answers reports that it leads. */
  readonly isReported: () => Promise<boolean>;
}

export class Leader {
  readonly #signs: LeaderSigns;
  /** When a leader was last found, and when a check last found none. */
  #foundAt = -Infinity;
  #missedAt = -Infinity;
  #reading: Promise<boolean> | undefined;
  #checking: Promise<boolean> | undefined;
  readonly #streams = new Set<() => void>();
  #monitoring: ReturnType<typeof setInterval> | undefined;
  /** The checks in a row that have found no leader, and how many of them end the streams. */
  #misses = 0;
  readonly #maxMisses: number;

  constructor(signs: LeaderSigns, electionTimeoutMs = validMs) {
    this.#signs = signs;
    this.#maxMisses = maxTimeouts * Math.max(1, electionTimeoutMs / validMs);
  }

  /** Never rejects. The result is available immediately while calls keep coming and the leader answers. */
  isPresent(): true | Promise<boolean> {
    const now = performance.now();
    if (this.#missedAt > this.#foundAt && now - this.#missedAt < validMs) {
      if (now - this.#missedAt >= validMs / 2) void this.#check();
      return within(returnMs, this.#read()).then((isAnswered) => isAnswered === true);
    }
    if (now - this.#foundAt >= validMs) return this.#check();
    if (now - this.#foundAt >= validMs / 2) void this.#check();
    return true;
  }

  /** Calls `end` when the leader has been missing for some seconds. Returns a function that cancels this. */
  whenLost(end: () => void): () => void {
    this.#streams.add(end);
    this.#monitoring ??= setInterval(() => void this.#monitor(), validMs).unref();
    return () => {
      this.#streams.delete(end);
      if (this.#streams.size > 0) return;
      clearInterval(this.#monitoring);
      this.#monitoring = undefined;
      this.#misses = 0;
    };
  }

  async #monitor(): Promise<void> {
    if (await this.#check()) return;
    this.#misses += 1;
    if (this.#misses >= this.#maxMisses) for (const end of [...this.#streams]) end();
  }

  #check(): Promise<boolean> {
    return (this.#checking ??= this.#checkOnce().finally(() => (this.#checking = undefined)));
  }

  async #checkOnce(): Promise<boolean> {
    const since = performance.now();
    const read = this.#read();
    if ((await within(readMs, read)) === true) return true;
    // If the reports fail or stay away, this node itself has failed.
    const isReported = within(reportsMs, this.#signs.isReported()).catch(() => false);
    const isFound = await Promise.race([isReported, read.then((isAnswered) => isAnswered || isReported)]);
    if (isFound === true || this.#foundAt >= since) return this.#found();
    this.#missedAt = performance.now();
    return false;
  }

  /** Resolves with whether the read was answered. Only one is under way at a time. */
  #read(): Promise<boolean> {
    return (this.#reading ??= this.#signs
      .read(validMs)
      .then(
        () => this.#found(),
        () => false,
      )
      .finally(() => (this.#reading = undefined)));
  }

  #found(): true {
    this.#foundAt = performance.now();
    this.#misses = 0;
    return true;
  }
}

/** Makes a method refuse calls that require a leader while there is none, and end such streams when it stays away. */
export function requiringLeader(leader: Leader, method: Method): Method {
  if (method.kind === "unary") {
    const check = (call: Call) => {
      const isPresent = !requiresLeader(call) || leader.isPresent();
      return isPresent === true
        ? undefined
        : isPresent.then((is) => (is ? undefined : Promise.reject(etcdError("noLeader"))));
    };
    return after(check, { ...method, whileArriving: (call, refuse) => refuseWithout(leader, call, refuse) });
  }
  const stream =
    <Requests, Send>(handle: (requests: Requests, send: Send, call: Call) => Promise<void>) =>
    (requests: Requests, send: Send, call: Call): Promise<void> =>
      requiresLeader(call) ? whileLed(leader, () => handle(requests, send, call)) : handle(requests, send, call);
  return { ...method, callBinary: stream(method.callBinary), callJson: stream(method.callJson) };
}

/** Without a leader, the large requests ahead of this one would time out a few at a time, which can take minutes. */
function refuseWithout(leader: Leader, call: Call, refuse: (failure: GrpcError) => void): () => void {
  let waitedMs = 0;
  const check = async (): Promise<void> => {
    const isRequired = requiresLeader(call);
    if (!isRequired && waitedMs < longestMs) return;
    if (!(await leader.isPresent())) refuse(etcdError(isRequired ? "noLeader" : "timeout"));
  };
  const timer = setInterval(() => {
    waitedMs += validMs;
    void check();
  }, validMs).unref();
  void check();
  return () => clearInterval(timer);
}

async function whileLed(leader: Leader, serve: () => Promise<void>): Promise<void> {
  if (!(await leader.isPresent())) throw etcdError("noLeader");
  const lost = Promise.withResolvers<never>();
  const cancel = leader.whenLost(() => lost.reject(etcdError("noLeader")));
  // The end of the answer aborts the signal of the call, which stops the handler.
  await Promise.race([serve(), lost.promise]).finally(cancel);
}

function requiresLeader(call: Call): boolean {
  // The second name is the one for the JSON gateway.
  return (call.header("hasleader") ?? call.header("grpc-metadata-hasleader")) === "true";
}
