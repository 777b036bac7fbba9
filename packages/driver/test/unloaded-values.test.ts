/** The acceptor of a separate node keeps the chosen values of full segments only on its disk. */
import { addressOf, encodeMembership } from "@synod/protocol/internal";
import * as multi from "@synod/protocol/internal/multi";
import { FileLog, type StorageError } from "@synod/storage";
import { FaultyFiles } from "@synod/storage/faults";
import { newCodec } from "@synod/wire";
import { basename, join } from "node:path";
import { expect, test, vi } from "vitest";
import { Driver, entryCodec } from "../src/internal.ts";

const leader = addressOf("proposer", 1);
const learner = addressOf("learner", 3);
const firstSegment = join("log", "0000000000000001.log");
const valueOf = (text: string): Uint8Array => new TextEncoder().encode(text.padEnd(400));

/** By default, each value fills a segment. */
function acceptor(files = new FaultyFiles(), segmentBytes = 1) {
  const log = new FileLog("log", "acceptor", files);
  const sent: multi.Message[] = [];
  const failures: StorageError[] = [];
  const damages: StorageError[] = [];
  const driver = new Driver<multi.Message, multi.Entry, unknown>({
    role: new multi.Acceptor(multi.configurationOf(3, { isThrifty: true }), 2),
    log,
    codec: entryCodec(newCodec<multi.Message>(multi.layout), multi.definition),
    send: (_, message) => void sent.push(message),
    deliver: () => undefined,
    failed: (failure) => void failures.push(failure),
    unreadable: (failure) => void damages.push(failure),
    segmentBytes,
  });
  driver.recover();
  const take = (from: number, message: multi.Message): void => (driver.post(from, message), driver.turn());
  const accept = (ballot: number, slot: number, commitPoint: number, text: string): void =>
    take(leader, { kind: "Accept", ballot, slot, commitPoint, value: valueOf(text) });
  const chosenFrom = (from: number): readonly string[] => {
    sent.length = 0;
    take(learner, { kind: "CatchUp", from });
    const values = sent.flatMap((message) => (message.kind === "Chosen" ? message.values : []));
    return values.map(({ value }) => new TextDecoder().decode(value).trim());
  };
  return { files, log, take, accept, chosenFrom, sent, failures, damages, reads: vi.spyOn(log, "readOlder") };
}

test("a node that is behind gets the values from the disk, and a segment is read once", () => {
  const { accept, chosenFrom, reads } = acceptor();
  for (const [index, text] of ["a", "b", "c"].entries()) accept(1, index + 1, index, text);
  expect([chosenFrom(1), chosenFrom(2), chosenFrom(1), chosenFrom(3)]).toEqual([["a"], ["b"], ["a", "b"], []]);
  expect(reads).toHaveBeenCalledTimes(2);
  accept(1, 4, 3, "d");
  expect(chosenFrom(1)).toEqual(["a"]);
  expect(reads).toHaveBeenCalledTimes(3);
});

test("of a long log that a node reads, only the last four segments stay in memory", () => {
  const { accept, chosenFrom, reads } = acceptor();
  const texts = [..."abcdef"];
  for (const [index, text] of [...texts, "not chosen"].entries()) accept(1, index + 1, index, text);
  expect(texts.flatMap((_, index) => chosenFrom(index + 1))).toEqual(texts);
  reads.mockClear();
  expect(chosenFrom(3)).toEqual([..."cdef"]);
  expect(reads).not.toHaveBeenCalled();
  expect(chosenFrom(2)).toEqual(["b"]);
  expect(reads).toHaveBeenCalledOnce();
});

test.each(["before", "after"])(
  "%s a restart, a value that was logged while the node caught up costs one segment",
  (when) => {
    let node = acceptor();
    // The first segments are removed, so that those of the restart do not begin at 1.
    for (const slot of [1, 2, 3]) node.accept(1, slot, slot, "trimmed");
    const memberships = multi.firstMemberships(multi.configurationOf(3)).bytes;
    node.take(addressOf("learner", 2), { kind: "Trim", slot: 3, memberships });
    const texts = [..."abcdefgh"];
    for (const [index, text] of texts.entries()) {
      node.accept(1, 100 + index, 99, "far ahead");
      const values = [{ value: valueOf(text) }];
      node.take(addressOf("acceptor", 1), { kind: "Chosen", from: 4 + index, values, trimmedThrough: 0 });
    }
    node.accept(1, 200, 99, "far ahead");
    if (when === "after") {
      node.log.close();
      node = acceptor(node.files);
    }
    expect(node.files.list("log")).not.toContain(basename(firstSegment));
    const opened = vi.spyOn(node.files, "open");
    expect(texts.flatMap((_, index) => node.chosenFrom(4 + index))).toEqual(texts);
    expect(opened).toHaveBeenCalledTimes(texts.length);
  },
);

test("an acceptor promises without reading its unloaded values", () => {
  const { accept, take, sent, reads } = acceptor();
  accept(1, 1, 0, "a");
  accept(1, 2, 1, "b");
  take(leader, { kind: "Prepare", ballot: 4, from: 1 });
  expect(sent.at(-1)).toMatchObject({ kind: "Promised", chosenThrough: 1, accepted: [{ slot: 2 }] });
  expect(reads).not.toHaveBeenCalled();
});

test("of several values that the log has for a slot, the chosen one is read", () => {
  const { accept, take, chosenFrom } = acceptor();
  accept(1, 1, 0, "replaced by a later ballot");
  accept(1, 2, 0, "replaced by a repair");
  accept(4, 1, 0, "first");
  accept(4, 3, 1, "third");
  take(addressOf("acceptor", 1), {
    kind: "Chosen",
    from: 2,
    values: [{ value: valueOf("second") }],
    trimmedThrough: 0,
  });
  accept(7, 1, 0, "proposed after it was chosen");
  expect(chosenFrom(1)).toEqual(["first"]);
  expect(chosenFrom(2)).toEqual(["second"]);
});

test("if a segment is damaged, the acceptor asks its learner for a snapshot, and goes on voting", () => {
  const { accept, chosenFrom, files, sent, failures, damages } = acceptor();
  accept(1, 1, 0, "a");
  accept(1, 2, 1, "b");
  files.damage(firstSegment, 300);
  expect([chosenFrom(1), chosenFrom(1)]).toEqual([[], []]);
  expect(sent).toContainEqual({ kind: "CatchUp", from: 1 });
  expect([damages, failures]).toMatchObject([[{ reason: "corrupt" }], []]);
  accept(1, 3, 2, "c");
  expect(sent).toContainEqual({ kind: "Accepted", ballot: 1, slot: 3 });
});

test("an acceptor that has started with a damaged log keeps its values in memory", () => {
  const before = acceptor();
  for (const [index, text] of ["a", "b", "c"].entries()) before.accept(1, index + 1, index, text);
  before.log.close();
  before.files.damage(join("log", "0000000000000002.log"), 400);
  const { accept, chosenFrom, take, reads, failures } = acceptor(before.files);
  const values = ["a", "b"].map((text) => ({ value: valueOf(text) }));
  take(addressOf("acceptor", 1), { kind: "Chosen", from: 1, values, trimmedThrough: 0 });
  accept(1, 4, 3, "d");
  expect(chosenFrom(1)).toEqual(["a", "b", "c"]);
  expect([reads.mock.calls, failures]).toEqual([[], []]);
});

test("a start keeps no chosen value of an older segment in memory", () => {
  const before = acceptor();
  for (const [index, text] of ["a", "b", "c"].entries()) before.accept(1, index + 1, index, text);
  before.log.close();
  const { chosenFrom, take, sent, reads } = acceptor(before.files);
  take(leader, { kind: "Prepare", ballot: 1, from: 1 });
  expect(sent.at(-1)).toMatchObject({ chosenThrough: 2, accepted: [{ slot: 3, value: valueOf("c") }] });
  expect([chosenFrom(1), chosenFrom(2)]).toEqual([["a"], ["b"]]);
  expect(reads).toHaveBeenCalledTimes(2);
});

test("a start finds a change of members, also if the Trim of the removed segments comes after it", () => {
  const before = acceptor();
  const first = multi.firstMemberships(multi.configurationOf(3));
  const change = encodeMembership({ ...first.latest.membership, number: 1 });
  before.accept(1, 1, 0, "a");
  before.accept(1, 2, 1, "b");
  before.take(leader, { kind: "Accept", ballot: 1, slot: 3, commitPoint: 2, value: change });
  for (const slot of [4, 5, 6]) before.accept(1, slot, slot - 1, "later");
  before.take(addressOf("learner", 2), { kind: "Trim", slot: 2, memberships: first.bytes });
  before.log.close();
  expect(before.files.list("log")).not.toContain(basename(firstSegment));
  const { take, sent } = acceptor(before.files);
  take(leader, { kind: "Prepare", ballot: 4, from: 1 });
  const promise = sent.find((message) => message.kind === "Promised") ?? expect.unreachable();
  expect(first.from(promise.memberships)?.latest.membership.number).toBe(1);
});

test("a start keeps the values that precede the damage of a segment, and reads those of earlier segments again", () => {
  const before = acceptor(new FaultyFiles(), 1200);
  for (const [index, text] of [..."abcdefghij"].entries()) before.accept(1, index + 1, index, text);
  before.log.close();
  before.files.damage(join("log", "0000000000000002.log"), 1400);
  const { chosenFrom, reads, damages } = acceptor(before.files);
  expect(chosenFrom(1)).toEqual([..."abcde"]);
  expect([reads.mock.calls, damages]).toEqual([[[1, 0]], []]);
});

test("a start unloads nothing if the log cannot be read again", () => {
  const before = acceptor();
  for (const [index, text] of ["a", "b", "c"].entries()) before.accept(1, index + 1, index, text);
  before.log.close();
  const role = new multi.Acceptor(multi.configurationOf(3, { isThrifty: true }), 2);
  const rotated = vi.spyOn(role, "rotated");
  const log = Object.defineProperty(new FileLog("log", "acceptor", before.files), "readOlder", { value: undefined });
  const codec = entryCodec(newCodec<multi.Message>(multi.layout), multi.definition);
  new Driver({ role, log, codec, send: vi.fn(), deliver: vi.fn(), failed: vi.fn() }).recover();
  expect([role.status()["chosenThrough"], rotated.mock.calls]).toEqual([2, []]);
});
