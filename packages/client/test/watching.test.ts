import { ChangesMissed } from "@synod/calls/internal";
import { StoreError } from "@synod/store";
import { expect, test } from "vitest";
import { KeyValueClient } from "../src/index.ts";
import { watch, type Told } from "../src/key-value/watching.ts";
import { Queries } from "../src/session/queries.ts";
import type { Session } from "../src/session/session.ts";
import { connectToOneNode } from "./one-node.ts";

test("a waiting query continues to wait if its answer did not fit, and takes no room from others", () => {
  const queries = new Queries({ wake: () => undefined, hurry: () => undefined });
  const nothing = (): undefined => undefined;
  queries.submit((writer) => writer.u8(1), nothing, nothing, nothing, { isLongPoll: true, deadlineMs: Infinity });
  const first = queries.take(0, false);
  expect(first).toMatchObject({ isLongPoll: true });
  if (first !== undefined) queries.askAgain(first, 0);
  expect(queries.take(0, false)).toMatchObject({ isLongPoll: true });
});

test("a repeated query goes before newer ones, which could use up the replica's time again", () => {
  const queries = new Queries({ wake: () => undefined, hurry: () => undefined });
  const nothing = (): undefined => undefined;
  const submit = (byte: number) => queries.submit((writer) => writer.u8(byte), nothing, nothing, nothing, {});
  submit(1);
  const refused = queries.take(0, true);
  submit(2);
  if (refused !== undefined) queries.askAgain(refused, 0);
  submit(3);
  expect([1, 2, 3].map(() => queries.take(0, true)?.bytes.at(-1))).toEqual([1, 2, 3]);
});

test("long polls that were not run are repeated in halves, so that the last one does not wait for each of the others", () => {
  const queries = new Queries({ wake: () => undefined, hurry: () => undefined });
  const nothing = (): undefined => undefined;
  for (let watch = 0; watch < 31; watch++) {
    queries.submit((writer) => writer.u8(watch), nothing, nothing, nothing, { isLongPoll: true, deadlineMs: Infinity });
  }
  const refused = queries.take(0, false);
  if (refused !== undefined) queries.askAgain(refused, 0);
  expect([1, 2, 3].map(() => queries.take(0, false)?.open)).toEqual([16, 15, undefined]);
});

test("only a few watches are sent together, because a write that concerns one of them answers all", () => {
  const queries = new Queries({ wake: () => undefined, hurry: () => undefined });
  const nothing = (): undefined => undefined;
  for (let watch = 0; watch < 100; watch++) {
    queries.submit((writer) => writer.u8(watch), nothing, nothing, nothing, { isLongPoll: true, deadlineMs: Infinity });
  }
  const taken = [1, 2, 3, 4, 5].map(() => queries.take(0, false)?.open);
  expect(taken).toEqual([32, 32, 32, 4, undefined]);
});

test("a watch from a revision that the store has not reached is refused, and one from the present revision works", async () => {
  using client = new KeyValueClient(connectToOneNode().connection);
  await client.put("a", "1");
  const from = await client.revision();
  const missed = new ChangesMissed({ from: from + 1, reached: from });
  await expect(client.watch("", { from: from + 1 }).next()).rejects.toEqual(missed);
  const next = client.watch("", { from }).next();
  await client.put("a", "2");
  expect(await next).toEqual({ done: false, value: { key: "a", value: "2", revision: from } });
});

/** A page of a list. "a1" is the key a, as it was written in revision 1. */
function page(revision: number, endsEarly: boolean, ...keys: readonly string[]) {
  const records = keys.map((each) => ({
    key: Buffer.from(each.charAt(0)),
    value: Buffer.of(),
    modRevision: Number(each[1]),
  }));
  return { revision, endsEarly, records };
}

const compacted = new StoreError("compacted", 9);

/** The keys and revisions of the first reports of a watch whose queries get these answers. */
function reportsOf(count: number, answers: unknown[]): readonly string[] {
  const session = {
    submitQuery(
      _encode: unknown,
      _decode: unknown,
      resolve: (page: unknown) => void,
      reject: (error: unknown) => void,
    ) {
      const answer = answers.shift();
      (answer === compacted ? reject : resolve)(answer);
    },
  };
  const changes = watch(session as Pick<Session, "submitQuery">, "");
  const told = Array.from({ length: count }, () => changes.next().value as Told);
  return told.map(({ key, revision }) => `${Buffer.from(key)}${revision}`);
}

test("a watch whose list is compacted while it is read does not repeat the keys that are unchanged", () => {
  const answers = [page(5, true, "a1", "b2", "c3"), compacted, page(7, true, "a1", "b7", "c3"), page(7, false, "d4")];
  expect(reportsOf(5, answers)).toEqual(["a0", "b0", "b0", "c0", "d8"]);
});

test("a watch that lists its keys again reports each deletion only once", () => {
  const answers = [page(5, false, "a1"), compacted, page(7, false), compacted, page(9, false, "b9")];
  expect(reportsOf(3, answers)).toEqual(["a6", "a8", "b10"]);
});
