/**
 * Judges the history with the model of the store, while the history grows. Revisions give the order of the writes, so
 * nothing must be searched: the writes are replayed in that order, and each answer is compared with the model at its
 * revision. The history is linearizable if, in addition, no call goes back behind a revision that was seen before it began.
 */
import { allSteps, type Operation, type Reply } from "@synod/world/internal";
import { isDeepStrictEqual } from "node:util";
import type { Call, Cancellation, Delivery, Entry, Revision } from "../history.ts";
import { expectedChanges, expectedResult, leaseOf } from "./answers.ts";
import { Leases } from "./leases.ts";
import { hasWritten, Replay } from "./replay.ts";
import { requireEqual, Violation } from "./violation.ts";

/** How long calls with an unknown outcome and leases that have ended are remembered, in microseconds. */
const rememberedTime = 600e6;
const rememberedChanges = 10_000;
const rememberedCompactions = 100;

/** An entry, with the highest revision and compaction that any client had seen when it began. */
interface Waiting {
  readonly entry: Call | Delivery | Cancellation;
  readonly seen: Seen;
}

interface Seen {
  readonly time: number;
  readonly revision: number;
  readonly compacted: number;
}

export class Judge {
  readonly #leases = new Leases();
  readonly #replay: Replay;
  readonly #revisions: Revision[] = [];
  #waiting: Waiting[] = [];
  /** What the clients had seen, after each entry that added to it. */
  readonly #seen: Seen[] = [];
  readonly #start: Seen;
  /** The compactions that have or may have taken effect. */
  readonly #compactions: { readonly began: number; readonly revision: number }[] = [];
  /** The model knows the keys from this revision on. */
  #oldest = 0;
  #undecided = 0;

  /** @param revision one in which none of the judged keys exists */
  constructor(revision: number) {
    this.#replay = new Replay(revision, this.#leases);
    this.#start = { time: 0, revision, compacted: 0 };
  }

  /** The number of answers about revisions that the judge had already forgotten. */
  get undecided(): number {
    return this.#undecided;
  }

  /** Entries must come in the order of their ends. @throws Violation */
  add(entry: Entry): void {
    const began = entry.kind === "call" ? entry.began : entry.ended;
    const seen = this.#seen.findLast(({ time }) => time < began) ?? this.#start;
    if (entry.kind === "revision") this.#revisions.push(entry);
    else this.#waiting.push({ entry, seen });
    if (entry.kind === "call") this.#addCall(entry, seen);
    const last = this.#seen.at(-1) ?? this.#start;
    const revision = Math.max(last.revision, revisionIn(entry) ?? 0);
    const compacted = Math.max(last.compacted, compactionIn(entry));
    if (revision > last.revision || compacted > last.compacted)
      this.#seen.push({ time: entry.ended, revision, compacted });
  }

  /**
   * Judges all that can be judged by now.
   *
   * @param time all calls that began before it have been added; Infinity at the end, when all revisions have been added, too
   * @throws Violation
   */
  check(time: number): void {
    const { model } = this.#replay;
    for (const revision of this.#revisions.splice(0, this.#revisions.findLastIndex(({ ended }) => ended < time) + 1)) {
      this.#replay.take(revision);
    }
    const reads = this.#waiting.flatMap(({ entry }) => (entry.kind === "call" && isLinearizable(entry) ? entry : []));
    let judged = 0;
    for (const { entry, seen } of this.#waiting) {
      // A call that began later shows which revision the store had reached at most.
      const later = reads.find(({ began }) => began > entry.ended);
      const latest = (later && revisionIn(later)) ?? (time === Infinity ? model.revision : Infinity);
      if (entry.ended >= time || (latest > model.revision && time < Infinity)) break;
      this.#judge(entry, seen, Math.min(latest, model.revision));
      judged += 1;
    }
    this.#waiting = this.#waiting.slice(judged);
    this.#forget(time - rememberedTime);
  }

  #addCall(call: Call, seen: Seen): void {
    const { request, result, began } = call;
    if (isLinearizable(call) && (startOf(call) ?? Infinity) < seen.revision) {
      throw new Violation(
        `a call goes back behind revision ${seen.revision}, which a client had seen before it began`,
        { call },
      );
    }
    this.#replay.add(call, seen.revision);
    if (result.kind === "refused" || result.kind === "failed") return;
    if (request.kind === "compact") this.#compactions.push({ began, revision: request.revision });
    if (request.kind === "revoke") this.#leases.mayBeRevoked(request.lease, began);
    if (result.kind !== "answered") return;
    if (request.kind === "renew") this.#leases.renewed(request.lease, began);
    if (request.kind === "grant") {
      this.#leases.granted(request.lease, request.ttlSeconds, began);
      this.#replay.model.apply({ kind: "grant", id: request.lease, ttlSeconds: request.ttlSeconds }, 0);
    }
  }

  /** @param latest the store had no higher revision when the entry ended */
  #judge(entry: Waiting["entry"], seen: Seen, latest: number): void {
    const { model } = this.#replay;
    if ((revisionIn(entry) ?? 0) > model.revision)
      throw new Violation("an answer has a revision that the store never reached", { entry });
    const possible = this.#compactions.filter(({ began, revision }) => began < entry.ended && revision <= latest);
    const mayBeCompacted = Math.max(1, ...possible.map(({ revision }) => revision));
    if (entry.kind === "cancellation") {
      if (entry.from < entry.compacted && entry.compacted <= mayBeCompacted) return;
      throw new Violation("a watch was cancelled, although its revision was not compacted", { entry });
    }
    if (oldestIn(entry) < this.#oldest) this.#undecided += 1;
    else if (entry.kind === "call") this.#judgeCall(entry, seen, latest, mayBeCompacted);
    else
      requireEqual(
        entry.changes,
        expectedChanges(model, entry, mayBeCompacted),
        "a watch has received wrong changes",
        entry,
      );
  }

  /** A call without a revision may have happened at any one between its beginning and its end. */
  #judgeCall(call: Call, seen: Seen, latest: number, mayBeCompacted: number): void {
    const { request, result, began, ended } = call;
    if (result.kind !== "answered" && result.kind !== "refused") return;
    const refusal = result.kind === "refused" ? result.refusal : undefined;
    const first = startOf(call) ?? seen.revision;
    const last = startOf(call) ?? latest;
    const expectedAt = (revision: number): unknown => {
      const store = this.#replay.model.at(revision);
      store.apply(
        { kind: "compact", revision: Math.min(revision, refusal === "compacted" ? mayBeCompacted : seen.compacted) },
        0,
      );
      return expectedResult(store, call);
    };
    let revision = first;
    while (!isDeepStrictEqual(expectedAt(revision), result)) {
      if (++revision > last) {
        const where = first === last ? `revision ${first}` : `any revision from ${first} to ${last}`;
        throw new Violation(`an answer is not that of the model at ${where}`, { call, expected: expectedAt(first) });
      }
    }
    const lease = leaseOf(request);
    if (lease === undefined) return;
    const needsLease =
      request.kind !== "operation" || (result.kind === "answered" && hasPutWithLease(request.operation, result.reply));
    if (refusal === undefined && needsLease) this.#leases.existed(lease, began);
    if (refusal === "noLease" || request.kind === "revoke") this.#leases.ended(lease, ended, last);
  }

  #forget(time: number): void {
    const { model } = this.#replay;
    this.#replay.forget(time);
    for (const id of this.#leases.forget(time)) model.leases.delete(id);
    this.#seen.splice(
      0,
      this.#seen.findLastIndex((seen) => seen.time < time),
    );
    this.#compactions.splice(0, this.#compactions.length - rememberedCompactions);
    this.#oldest = model.changes.at(-rememberedChanges)?.revision ?? this.#oldest;
    model.changes = [...model.changesAfter(this.#oldest)];
  }
}

/** As in etcd, a watch begins at the revision of its own node. */
function isLinearizable({ request, result }: Call): boolean {
  return (
    result.kind === "answered" &&
    result.revision !== undefined &&
    request.kind !== "watch" &&
    !(request.kind === "operation" && request.serializable)
  );
}

/** The revision that an entry shows the store to have reached. */
function revisionIn(entry: Entry): number | undefined {
  if (entry.kind === "call") return entry.result.kind === "answered" ? entry.result.revision : undefined;
  return entry.kind === "revision" ? entry.revision : entry.kind === "delivery" ? entry.through : undefined;
}

function compactionIn(entry: Entry): number {
  return entry.kind === "call" && entry.request.kind === "compact" && entry.result.kind === "answered"
    ? entry.request.revision
    : 0;
}

/** The revision of the store in which an answered call began to run. */
function startOf({ result }: Call): number | undefined {
  if (result.kind !== "answered" || result.revision === undefined) return undefined;
  return hasWritten(result.reply) ? result.revision - 1 : result.revision;
}

/** The oldest revision whose keys are needed to judge an entry. */
function oldestIn(entry: Call | Delivery): number {
  if (entry.kind === "delivery") return entry.from - 1;
  const { request, result } = entry;
  const steps = request.kind === "operation" && result.kind === "answered" ? allSteps(request.operation) : [];
  return Math.min(
    startOf(entry) ?? Infinity,
    ...steps.map((step) => (step.kind === "range" && step.revision) || Infinity),
  );
}

function hasPutWithLease(operation: Operation, reply: Reply | undefined): boolean {
  if (operation.kind !== "transaction" || reply?.kind !== "transaction")
    return operation.kind === "put" && operation.lease !== 0n;
  return (reply.succeeded ? operation.success : operation.failure).some((each, index) =>
    hasPutWithLease(each, reply.replies[index]),
  );
}
