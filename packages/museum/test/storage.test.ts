import { addressOf } from "@synod/protocol";
import { encodeOpen, Replica, RequestWriter } from "@synod/replica";
import { FileLog, FileSnapshots } from "@synod/storage";
import { FaultyFiles } from "@synod/storage/faults";
import { encodeAppend, newKeyValueMachine } from "@synod/store";
import { describe, expect, test } from "vitest";
import { doneFor, openedAs, readDone, requestsOf } from "../src/clients/sessions-bytes.ts";
import { recordsOf } from "../src/disks/log-bytes.ts";
import { filesMended, filesWith, openFilesWith } from "../src/disks/log-files.ts";
import { joined, readSnapshot, writeSnapshot } from "../src/disks/snapshots-bytes.ts";
import { multiWith } from "../src/parts/multi.ts";

const client = addressOf("client", 101);
const header = { client, replyTo: 1, session: 1, sequence: 1, acknowledged: 1 };

function request(sequence: number): Uint8Array {
  const writer = new RequestWriter();
  writer.begin({ ...header, sequence });
  writer.add((command) => encodeAppend(command, "a", `${sequence};`));
  return writer.take();
}

/** A replica with a session in which two requests have run, and its answers. */
function usedReplica(): { readonly replica: Replica; readonly replies: readonly Uint8Array[] } {
  const replica = new Replica({ machine: newKeyValueMachine(), node: 1 });
  const replies: Uint8Array[] = [];
  const values = [encodeOpen({ client, replyTo: 1 }, 17), joined([request(1), request(2)])];
  for (const [index, value] of values.entries()) replica.apply(index + 1, value, (_to, reply) => replies.push(reply));
  return { replica, replies };
}

describe("the layer between storage and files", () => {
  test("changes nothing while nothing is replaced", () => {
    const patched = multiWith({
      log: (folder, owner, files) =>
        new FileLog(
          folder,
          owner,
          openFilesWith(filesWith(files, {}), () => ({})),
        ),
      snapshots: (folder, files) =>
        new FileSnapshots(
          folder,
          filesMended(files, ".snapshot", () => undefined),
        ),
    });
    // A file is opened once more for its repair, and simulated disk faults would count that.
    const faults = ["network", "process"];
    for (const seed of [1, 2, 3])
      expect(patched.run({ seed, faults }).hash).toBe(multiWith({}).run({ seed, faults }).hash);
  });

  test("finds the records of a log, and whether they are complete", () => {
    const files = new FaultyFiles();
    const log = new FileLog("/log", "one", files);
    log.recover(() => undefined);
    for (const text of ["one", "two", "three"]) log.append(new TextEncoder().encode(text), 1);
    log.sync(() => undefined);
    const [name = ""] = files.list("/log");
    const found = (): readonly boolean[] =>
      [...recordsOf(files.contents(`/log/${name}`))].map(({ isWhole }) => isWhole);
    expect(found()).toEqual([true, true, true]);
    const [, second] = [...recordsOf(files.contents(`/log/${name}`))];
    files.damage(`/log/${name}`, (second?.end ?? 0) - 1);
    expect(found()).toEqual([true, false, true]);
  });
});

describe("a decoded structure", () => {
  test("can be a replica's snapshot, which is encoded again without a change", () => {
    const { replica, replies } = usedReplica();
    const bytes = joined(replica.snapshot());
    const snapshot = readSnapshot(bytes);
    expect(snapshot).toMatchObject({ slot: 2, lastSession: 1 });
    expect(snapshot.sessions).toEqual([{ id: 1, next: 3, acknowledged: 1, replies: replies.slice(1) }]);
    expect(writeSnapshot(snapshot)).toEqual(bytes);
  });

  test("can be a value with its requests", () => {
    const value = joined([encodeOpen({ client, replyTo: 1 }, 17), request(1), request(2)]);
    const found = requestsOf(value);
    expect(found.map(({ session, sequence, count }) => ({ session, sequence, count }))).toEqual([
      { session: 1, sequence: 1, count: 1 },
      { session: 1, sequence: 2, count: 1 },
    ]);
    expect(found.at(-1)?.end).toBe(value.length);
  });

  test("can be a reply with its session and request", () => {
    const [opened = new Uint8Array(0), done = new Uint8Array(0)] = usedReplica().replies;
    expect(readDone(opened)).toBeUndefined();
    expect(readDone(done)).toEqual({ session: 1, sequence: 1 });
    expect(readDone(doneFor(done, { session: 5, sequence: 7 }))).toEqual({ session: 5, sequence: 7 });
    expect(openedAs(opened, (session) => session)).toEqual(opened);
    expect(openedAs(opened, (session) => session + 1)).not.toEqual(opened);
    expect(openedAs(done, (session) => session + 1)).toBe(done);
  });
});
