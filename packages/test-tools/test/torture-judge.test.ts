/** Each history is written twice: as etcd's rules allow it, and with one planted mistake that the judge must find. */
import type { Change, Operation, Reply, Version } from "@synod/world/internal";
import { expect, test } from "vitest";
import type { Answer, Entry, Request, Result } from "../src/torture/etcd/history.ts";
import { Judge } from "../src/torture/etcd/judge/judge.ts";

const a = "etcd/a";
const b = "etcd/b";
const lease = 7n;
const all = { key: "etcd/", end: "etcd0" };
const unknown = { kind: "unknown", error: "no answer" } as const;
const noLease = { kind: "refused", refusal: "noLease" } as const;

const putOf = (key: string, value: string, id = 0n): Operation => ({
  kind: "put",
  key,
  value,
  lease: id,
  keepValue: false,
  keepLease: false,
});
const answered = (content: Omit<Answer, "kind"> = {}): Answer => ({ kind: "answered", ...content });
const rangeOf = (revision: number, ...records: readonly Version[]): Reply => ({
  kind: "range",
  revision,
  count: records.length,
  more: false,
  records,
});
const created = (key: string, value: string, revision: number, id = 0n): Version => ({
  key,
  value,
  createRevision: revision,
  modRevision: revision,
  version: 1,
  lease: id,
});
const creation = (after: Version): Change => ({
  revision: after.modRevision,
  key: after.key,
  before: undefined,
  after,
});
const deletion = (before: Version, revision: number): Change => ({
  revision,
  key: before.key,
  before,
  after: undefined,
});

/** The store begins at revision 1. One entry follows another, 10 ms later. */
class History {
  readonly entries: Entry[] = [];
  #now = 0;

  wait(seconds: number): number {
    return (this.#now += seconds * 1e6);
  }

  call(request: Request, result: Result, began = this.wait(0.01)): void {
    this.entries.push({ kind: "call", who: "client", began, ended: this.wait(0.01), request, result });
  }

  run(operation: Operation, result: Result, began?: number): void {
    this.call({ kind: "operation", operation }, result, began);
  }

  /** The watch of all keys reports a revision. */
  report(revision: number, ...changes: readonly Change[]): void {
    this.entries.push({ kind: "revision", who: "watch", ended: this.wait(0.01), revision, changes });
  }

  /** An answered put of a new key, with its report. */
  create(key: string, revision: number, id = 0n): Version {
    const record = created(key, "1", revision, id);
    this.run(putOf(key, "1", id), answered({ revision, reply: { kind: "put", previous: undefined } }));
    this.report(revision, creation(record));
    return record;
  }

  read(revision: number, records: readonly Version[], began?: number): void {
    this.run(
      { kind: "range", ...all, revision: 0 },
      answered({ revision, reply: rangeOf(revision, ...records) }),
      began,
    );
  }

  grant(id = lease): void {
    this.call({ kind: "grant", lease: id, ttlSeconds: 2 }, answered());
  }

  deliver(from: number, through: number, changes: readonly Change[]): void {
    this.entries.push({
      kind: "delivery",
      who: "watch",
      ended: this.wait(0.01),
      watch: { ...all, previous: true },
      from,
      through,
      changes,
    });
  }
}

type Writer = (history: History, isWrong: boolean) => void;

/** Judges after each entry, as during a run, or only at the end. */
function judge(write: Writer, isWrong: boolean, when: "during" | "after"): Judge {
  const history = new History();
  const judge = new Judge(1);
  write(history, isWrong);
  const { entries } = history;
  const begins = entries.map((entry) => (entry.kind === "call" ? entry.began : entry.ended));
  for (const [index, entry] of entries.entries()) {
    judge.add(entry);
    if (when === "during")
      judge.check(begins.slice(index + 1, index + 10).reduce((one, other) => Math.min(one, other), entry.ended));
  }
  judge.check(Infinity);
  return judge;
}

const pair: Operation = { kind: "transaction", compare: [], success: [putOf(a, "1"), putOf(b, "1")], failure: [] };

const mistakes: Readonly<Record<string, readonly [finding: RegExp, write: Writer]>> = {
  "a stale read": [
    /goes back behind revision 2/,
    (history, isWrong) => {
      const early = history.wait(0.01);
      history.create(a, 2);
      history.read(1, [], isWrong ? undefined : early);
    },
  ],
  "a serializable read with keys of another revision": [
    /not that of the model at revision 1/,
    (history, isWrong) => {
      const record = history.create(a, 2);
      const request = {
        kind: "operation",
        operation: { kind: "range", ...all, revision: 0 },
        serializable: true,
      } as const;
      history.call(request, answered({ revision: 1, reply: isWrong ? rangeOf(1, record) : rangeOf(1) }));
    },
  ],
  "a watch that begins at a revision that never existed, unlike one at an old revision": [
    /never reached/,
    (history, isWrong) => {
      history.create(a, 2);
      history.call({ kind: "watch" }, answered({ revision: isWrong ? 3 : 1 }));
    },
  ],
  "a read of a write that began later": [
    /goes back behind revision 2/,
    (history, isWrong) => {
      const early = history.wait(0.01);
      history.read(2, [created(a, "1", 2)]);
      history.run(
        putOf(a, "1"),
        answered({ revision: 2, reply: { kind: "put", previous: undefined } }),
        isWrong ? undefined : early,
      );
      history.report(2, creation(created(a, "1", 2)));
    },
  ],
  "a lost write": [
    /not that of the model at revision 3/,
    (history, isWrong) => {
      const record = history.create(a, 2);
      history.report(3);
      history.read(3, isWrong ? [] : [record]);
    },
  ],
  "an answered write that no watch sees": [
    /never reached/,
    (history, isWrong) => {
      history.create(a, 2);
      if (isWrong) history.entries.pop();
    },
  ],
  "two writes with one revision": [
    /two writes have revision 2/,
    (history, isWrong) => {
      const early = history.wait(0.01);
      const revision = isWrong ? 2 : 3;
      history.create(a, 2);
      history.run(putOf(b, "1"), answered({ revision, reply: { kind: "put", previous: undefined } }), early);
      history.report(3, creation(created(b, "1", 3)));
    },
  ],
  "a transaction in two revisions": [
    /other changes for revision 2/,
    (history, isWrong) => {
      const put = { kind: "put", previous: undefined } as const;
      history.run(
        pair,
        answered({ revision: 2, reply: { kind: "transaction", succeeded: true, replies: [put, put] } }),
      );
      history.report(2, creation(created(a, "1", 2)), ...(isWrong ? [] : [creation(created(b, "1", 2))]));
      if (isWrong) history.report(3, creation(created(b, "1", 3)));
    },
  ],
  "a range that misses a put of its own transaction": [
    /not that of the model/,
    (history, isWrong) => {
      const record = created(a, "1", 2);
      const replies = [{ kind: "put", previous: undefined } as const, isWrong ? rangeOf(2) : rangeOf(2, record)];
      history.run(
        {
          kind: "transaction",
          compare: [],
          success: [putOf(a, "1"), { kind: "range", ...all, revision: 0 }],
          failure: [],
        },
        answered({ revision: 2, reply: { kind: "transaction", succeeded: true, replies } }),
      );
      history.report(2, creation(record));
    },
  ],
  "a comparison that should have held": [
    /not that of the model/,
    (history, isWrong) => {
      history.create(a, 2);
      history.run(
        {
          kind: "transaction",
          compare: [{ key: a, target: "version", is: "equal", operand: 1n }],
          success: [],
          failure: [],
        },
        answered({ revision: 2, reply: { kind: "transaction", succeeded: !isWrong, replies: [] } }),
      );
    },
  ],
  "half of a transaction with an unknown outcome": [
    /explains the changes of revision 2/,
    (history, isWrong) => {
      history.run(pair, unknown);
      history.wait(30);
      history.report(2, creation(created(a, "1", 2)), ...(isWrong ? [] : [creation(created(b, "1", 2))]));
    },
  ],
  "a call with an unknown outcome that takes effect twice": [
    /explains the changes of revision 3/,
    (history, isWrong) => {
      const before = created(a, "1", 2);
      history.run(putOf(a, "1"), unknown);
      if (!isWrong) history.run(putOf(a, "1"), unknown);
      history.report(2, creation(before));
      history.report(3, { revision: 3, key: a, before, after: { ...before, modRevision: 3, version: 2 } });
    },
  ],
  "a failed call that takes effect": [
    /explains the changes of revision 2/,
    (history, isWrong) => {
      history.run(putOf(a, "1"), isWrong ? { kind: "failed", error: "no leader" } : unknown);
      history.report(2, creation(created(a, "1", 2)));
    },
  ],
  "a deletion that none of several unknown ones explains": [
    /explains the changes of revision 6/,
    (history, isWrong) => {
      history.run({ kind: "delete", key: a }, unknown);
      history.run({ kind: "delete", ...all }, unknown);
      history.report(3, deletion(history.create(a, 2), 3));
      const first = history.create(a, 4);
      const second = history.create(b, 5);
      history.report(6, deletion(isWrong ? second : first, 6));
    },
  ],
  "a refusal without a reason": [
    /not that of the model at any revision from 2 to 3/,
    (history, isWrong) => {
      const first = history.create(a, 2);
      const early = history.wait(0.01);
      const second = history.create(b, 3);
      const put = {
        kind: "put",
        key: isWrong ? a : b,
        value: "",
        lease: 0n,
        keepValue: true,
        keepLease: false,
      } as const;
      history.run(put, { kind: "refused", refusal: "noKey" }, early);
      history.read(3, [first, second]);
    },
  ],
  "a gap in the watch of all keys": [
    /reports revision 4 after 2/,
    (history, isWrong) => {
      history.report(2);
      history.report(isWrong ? 4 : 3);
    },
  ],
  "a watch that skips a change": [
    /watch has received wrong changes/,
    (history, isWrong) => {
      const changes = [history.create(a, 2), history.create(b, 3)].map(creation);
      history.deliver(2, 3, changes.slice(isWrong ? 1 : 0));
    },
  ],
  "a watch that repeats a change": [
    /watch has received wrong changes/,
    (history, isWrong) => {
      history.deliver(isWrong ? 3 : 2, 2, [creation(history.create(a, 2))]);
    },
  ],
  "progress that overtakes a change": [
    /watch has received wrong changes/,
    (history, isWrong) => {
      history.report(2);
      history.create(a, 3);
      history.deliver(2, isWrong ? 3 : 2, []);
    },
  ],
  "a watch that is cancelled without a compaction": [
    /was not compacted/,
    (history, isWrong) => {
      history.create(a, 2);
      history.create(b, 3);
      history.call({ kind: "compact", revision: isWrong ? 2 : 3 }, unknown);
      history.entries.push({ kind: "cancellation", who: "watch", ended: history.wait(1), from: 2, compacted: 3 });
    },
  ],
  "a read of a compacted revision": [
    /not that of the model/,
    (history, isWrong) => {
      const record = history.create(a, 2);
      history.create(b, 3);
      history.call({ kind: "compact", revision: 3 }, isWrong ? answered() : unknown);
      history.run({ kind: "range", ...all, revision: 2 }, answered({ revision: 3, reply: rangeOf(3, record) }));
    },
  ],
  "a revision that is gone without a compaction": [
    /not that of the model/,
    (history, isWrong) => {
      history.create(a, 2);
      history.create(b, 3);
      history.call({ kind: "compact", revision: isWrong ? 2 : 3 }, unknown);
      history.run({ kind: "range", ...all, revision: 2 }, { kind: "refused", refusal: "compacted" });
    },
  ],
  "a lease that expires despite its renewal": [
    /too early/,
    (history, isWrong) => {
      history.grant();
      const record = history.create(a, 2, lease);
      history.wait(1.5);
      history.call({ kind: "renew", lease }, isWrong ? answered() : unknown);
      history.wait(1);
      history.report(3, deletion(record, 3));
    },
  ],
  "a lease that leaves a key behind": [
    /explains the changes of revision 4/,
    (history, isWrong) => {
      history.grant();
      const records = [history.create(a, 2, lease), history.create(b, 3, lease)];
      history.call({ kind: "revoke", lease }, unknown);
      history.report(4, ...records.slice(isWrong ? 1 : 0).map((record) => deletion(record, 4)));
    },
  ],
  "a lease that is gone while its key remains": [
    /lease still has etcd\/a/,
    (history, isWrong) => {
      history.grant();
      history.create(a, 2, isWrong ? lease : 0n);
      history.wait(3);
      history.call({ kind: "renew", lease }, noLease);
    },
  ],
  "a lease that comes back": [
    /exists after it has ended/,
    (history, isWrong) => {
      history.grant();
      history.call({ kind: "revoke", lease }, answered({ revision: 1 }));
      history.call({ kind: "timeToLive", lease }, isWrong ? answered({ keys: [] }) : noLease);
    },
  ],
  "two holders of a lock": [
    /lock belongs to etcd\/lock\/1/,
    (history, isWrong) => {
      const join = (id: bigint, revision: number): Version => created(`etcd/lock/${id}`, "", revision, id);
      const lock = (id: bigint, revision: number, began?: number): void =>
        history.call(
          { kind: "lock", name: "etcd/lock", lease: id },
          answered({ revision, keys: [`etcd/lock/${id}`] }),
          began,
        );
      for (const id of [1n, 2n]) history.grant(id);
      lock(1n, 2);
      history.report(2, creation(join(1n, 2)));
      const early = history.wait(0.01);
      history.report(3, creation(join(2n, 3)));
      history.call({ kind: "unlock", key: "etcd/lock/1" }, answered({ revision: 4 }));
      history.report(4, deletion(join(1n, 2), 4));
      lock(2n, isWrong ? 3 : 4, early);
    },
  ],
  "a snapshot that mixes two revisions": [
    /not that of the model at revision 2/,
    (history, isWrong) => {
      const early = history.wait(0.01);
      const records = [history.create(a, 2), history.create(b, 3)];
      history.call({ kind: "snapshot" }, answered({ revision: isWrong ? 2 : 3, records, leases: [] }), early);
    },
  ],
  "a snapshot without the lease of a key": [
    /lease of etcd\/a is missing/,
    (history, isWrong) => {
      history.grant();
      const records = [history.create(a, 2, lease)];
      history.call({ kind: "snapshot" }, answered({ revision: 2, records, leases: isWrong ? [] : [lease] }));
    },
  ],
};

test.each(Object.entries(mistakes))("the judge finds %s", (_, [finding, write]) => {
  for (const when of ["during", "after"] as const) {
    expect(judge(write, false, when).undecided).toBe(0);
    expect(() => judge(write, true, when)).toThrow(finding);
  }
});
