import { addressOf, limits } from "@synod/protocol";
import { ByteReader, type ByteWriter } from "@synod/wire";
import { expect, test, vi } from "vitest";
import { encodeOpen, numberRead, QueryWriter, Replica, ReplyReader, RequestWriter } from "@synod/replica";
import {
  encodeHistory,
  behindAll,
  encodeDelete,
  encodeEntries,
  encodePut,
  newStore,
  readHistory,
  StoreError,
  readEntries,
  type ChangePlace,
  type HistoryPage,
} from "../src/internal.ts";
import { WaitingReads } from "@synod/replica/internal";
import { withoutSessions } from "./without-sessions.ts";

const client = addressOf("client", 7);
const text = (bytes: Uint8Array): string => new TextDecoder().decode(bytes);
type Write = (command: ByteWriter) => void;
const put =
  (key: string, value: string): Write =>
  (command) =>
    encodePut(command, key, value);

const changesOf =
  (prefix: string, from: ChangePlace): Write =>
  (query) => {
    const key = new TextEncoder().encode(prefix);
    encodeHistory(query, { key, end: behindAll(key) ?? Uint8Array.of(0), from, mayWait: true });
  };

/** Undefined if the changes are compacted. */
function readChanges(reply: ByteReader): HistoryPage | undefined {
  try {
    return readHistory(reply);
  } catch (failure) {
    if (failure instanceof StoreError && failure.reason === "compacted") return undefined;
    throw failure;
  }
}

class Host {
  readonly machine = newStore();
  readonly replica = new Replica({ machine: this.machine, node: 1 });
  readonly replies: Uint8Array[] = [];
  session = 1;
  #sequence = 0;

  constructor() {
    this.#apply(encodeOpen({ client, replyTo: 2 }, 1));
  }

  /** Applies one request in a slot of its own. */
  write(...commands: readonly Write[]): void {
    this.#sequence += 1;
    this.writeAgain(...commands);
  }

  /** Applies a request with the number of the previous one, as a client repeats it. */
  writeAgain(...commands: readonly Write[]): void {
    const writer = new RequestWriter();
    writer.begin({ client, replyTo: 2, session: this.session, sequence: this.#sequence, acknowledged: 1 });
    for (const command of commands) writer.add(command);
    this.#apply(writer.take());
  }

  /** The answer to this query, now or since the last answer. */
  ask(sequence: number, queries: readonly Write[], isUrgent = false): ReturnType<Host["told"]> {
    const writer = new QueryWriter();
    writer.begin(sequence);
    for (const query of queries) writer.add(query);
    const read = writer.take();
    numberRead(read, sequence, isUrgent);
    this.replica.query(client, read, (_, reply) => void this.replies.push(reply));
    return this.told();
  }

  changes(sequence: number, from: ChangePlace, prefix = "x/", isUrgent = false): ReturnType<Host["told"]> {
    return this.ask(sequence, [changesOf(prefix, from)], isUrgent);
  }

  told() {
    const reader = new ReplyReader();
    return this.replies.splice(0).flatMap((bytes) => {
      reader.read(bytes);
      const told: ReturnType<typeof readChanges>[] = [];
      reader.visit({ reply: (_, reply) => void told.push(readChanges(reply)), refused: () => undefined });
      return told.map((each) => each && { next: each.next, changes: each.changes.map(show) });
    });
  }

  #apply(value: Uint8Array): void {
    this.replica.apply(this.replica.appliedSlot + 1, value, (_, reply) => void this.replies.push(reply));
  }
}

const show = ({ revision, kind, record }: HistoryPage["changes"][number]): string =>
  `${revision} ${text(record.key)}=${kind === "delete" ? "none" : text(record.value).slice(0, 9)}`;

test("a query for changes is answered when a key with this prefix is written", () => {
  const host = new Host();
  host.write(put("x/1", "a"));
  expect(host.changes(1, { slot: 3, index: 0 })).toEqual([]);
  host.write(put("y/1", "b"));
  expect(host.told()).toEqual([]);
  host.write(put("x/2", "c"), put("y/2", "d"), (command) => encodeDelete(command, "x/1"));
  const next = { slot: 7, index: 0 };
  expect(host.told()).toEqual([{ next, changes: ["4 x/2=c", "6 x/1=none"] }]);
  host.write(put("x/3", "d"));
  expect(host.told()).toEqual([]);
  expect(host.changes(2, next)).toEqual([{ next: { slot: 8, index: 0 }, changes: ["7 x/3=d"] }]);
});

test("a watch reports no write of a repeated request", () => {
  const host = new Host();
  host.write(put("x/1", "a"));
  host.write(put("x/2", "b"));
  host.write(put("x/1", "c"));
  host.writeAgain(put("x/1", "c"));
  host.writeAgain(put("x/9", "never run"));
  host.write(put("x/3", "d"));
  expect(host.changes(1, { slot: 3, index: 0 })).toEqual([
    { next: { slot: 6, index: 0 }, changes: ["3 x/2=b", "4 x/1=c", "5 x/3=d"] },
  ]);
  host.changes(2, { slot: 6, index: 0 });
  host.writeAgain(put("x/9", "never run"));
  expect(host.told()).toEqual([]);
});

test("a repeated query is answered at once, and later ones skip the writes before that answer", () => {
  const host = new Host();
  host.changes(1, { slot: 2, index: 0 });
  host.write(put("y/1", "b"));
  const nothing = [{ next: { slot: 3, index: 0 }, changes: [] }];
  expect(host.changes(1, { slot: 2, index: 0 }, "x/", true)).toEqual(nothing);
  expect(host.changes(2, { slot: 3, index: 0 })).toEqual([]);
  // This also holds if another replica was asked before.
  expect(host.changes(3, { slot: 2, index: 0 }, "x/", true)).toEqual(nothing);
});

test("queries of one read are answered together, with the first change for any of them", () => {
  const host = new Host();
  const about = (prefix: string): Write => changesOf(prefix, { slot: 2, index: 0 });
  expect(host.ask(1, [about("x/"), about("y/")])).toEqual([]);
  host.write(put("y/1", "b"));
  expect(host.told().map((each) => each?.changes)).toEqual([[], ["2 y/1=b"]]);
});

test("watches cost work only for the writes that concern them", () => {
  const workFor = (count: number): number => {
    const host = new Host();
    const numbers = Array.from({ length: count }, (_, index) => index);
    for (const watch of numbers) host.changes(watch, { slot: 2, index: 0 }, `${watch}/`);
    // The number of commands that were read, and of names that were examined.
    const looks = [vi.spyOn(ByteReader.prototype, "u8"), vi.spyOn(String.prototype, "startsWith")];
    host.write(...numbers.map((key) => put(`${key}/x`, "new")));
    expect(host.told()).toHaveLength(count);
    // Another replica has answered these watches meanwhile.
    for (const watch of numbers) expect(host.changes(watch, { slot: 2, index: 0 }, `${watch}/`)).toHaveLength(1);
    const work = looks.reduce((sum, { mock }) => sum + mock.calls.length, 0);
    for (const look of looks) look.mockRestore();
    return work;
  };
  expect(workFor(800) / workFor(200)).toBeLessThan(6);
});

test("a restored store reuses no revision, and knows no revision that came after the backup", () => {
  const old = new Host();
  for (const value of ["a", "b"]) old.write(put("x/1", value));
  const passedOver = 1e12;
  const slot = old.replica.appliedSlot + passedOver;
  const restored = new Host();
  restored.replica.restore(withoutSessions([...old.replica.snapshot()], "kv/1", slot));
  const again = new Host();
  again.replica.restore(restored.replica.snapshot(), slot);
  for (const host of [restored, again]) {
    // The old store gave revisions from 4 on to its writes after the backup.
    for (const from of [2, 4, 100]) expect(host.changes(from, { slot: from, index: 0 })).toEqual([undefined]);
    host.replica.apply(slot + 1, encodeOpen({ client, replyTo: 2 }, 1), () => undefined);
    // The sessions of the old cluster keep their numbers to themselves, too.
    host.session = slot + 1;
    host.write(put("x/1", "c"));
    const next = slot + 1;
    expect(host.changes(5, { slot: next, index: 0 })[0]?.changes).toEqual([`${next} x/1=c`]);
  }
});

test("a replica that has halted reports no changes that it has not applied", () => {
  const host = new Host();
  host.write(put("x/1", "old"));
  host.changes(1, { slot: 3, index: 0 });
  vi.spyOn(host.machine, "apply").mockImplementation(() => {
    throw new RangeError("Maximum call stack size exceeded");
  });
  host.write(put("x/1", "new"));
  expect(host.told()).toEqual([]);
});

test("the waiting reads are limited in bytes, and the oldest are dropped", () => {
  const reads = new WaitingReads();
  for (let sequence = 1; sequence <= 40; sequence++) {
    reads.add({ client, sequence, query: new Uint8Array(limits.valueBytes), parts: ["x/"], runs: 1 });
  }
  expect(reads.size).toBe(16);
  expect([24, 25].map((sequence) => reads.take({ client, sequence }) !== undefined)).toEqual([false, true]);
});

test.each([
  ["match many reads", () => "x/", "x/1"],
  ["meet prefixes of many lengths", (sequence: number) => "y".repeat(sequence), "x/1"],
  ["are long", () => "y", "x".repeat(100_000)],
])("the search for thousands of keys that %s ends early, and wakes all reads", (_, partOf, key) => {
  const reads = new WaitingReads();
  for (let sequence = 1; sequence <= 200; sequence++) {
    reads.add({ client, sequence, query: new Uint8Array(0), parts: [partOf(sequence)], runs: 1 });
  }
  const keys = new Array<string>(4000).fill(key).values();
  const found = new Set<never>();
  reads.findEach(keys, found);
  expect(found.size).toBe(200);
  expect([...keys].length).toBeGreaterThan(3950);
});

test("entries come with the revision of the store, and the next page begins after the last key", () => {
  const host = new Host();
  host.write(put("x/1", "a"), put("x/2", "b"), put("y/1", "c"));
  const pageBehind = (after?: string): ReturnType<typeof readEntries> => {
    const writer = new QueryWriter();
    writer.begin(1);
    writer.add((query) => encodeEntries(query, "x/", after, 1));
    const reader = new ReplyReader();
    const pages: ReturnType<typeof readEntries>[] = [];
    host.replica.query(client, writer.take(), (_, reply) => void reader.read(reply));
    reader.visit({ reply: (_, reply) => void pages.push(readEntries(reply)), refused: () => undefined });
    return pages[0] ?? { slot: 0, entries: [], more: false };
  };
  const shown = ({ slot, entries, more }: ReturnType<typeof readEntries>): unknown[] => [
    slot,
    ...entries.map(({ key, value }) => `${text(key)}=${text(value)}`),
    more,
  ];
  expect(shown(pageBehind())).toEqual([4, "x/1=a", true]);
  expect(shown(pageBehind("x/1"))).toEqual([4, "x/2=b", false]);
});
