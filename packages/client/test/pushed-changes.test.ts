/** A busy watch beside a replica gets its changes without a long poll, and returns to it when that replica cannot serve it. */
import { encodePut, newStore, Replica, type RevisionChanges } from "@synod/machines";
import { ByteReader, ByteWriter } from "@synod/wire";
import { setImmediate as settled } from "node:timers/promises";
import { expect, test } from "vitest";
import { admit } from "../src/base/admission.ts";
import { answerTo } from "../src/base/routine.ts";
import { Changes, pushed, type ChangesParts } from "../src/key-value/changes.ts";

/** Two replicas with the same log: one beside the watch, and one that answers its long polls. */
function watched(pause?: Promise<void>) {
  const [local, remote] = [1, 2].map((node) => new Replica({ machine: newStore(), node })) as [Replica, Replica];
  const followers = new Set<() => boolean>();
  const state = { isLocalUp: true, isLocalTrusted: true, polls: 0, woken: 0, seen: [] as string[] };
  let slot = 0;
  let retry: (() => void) | undefined;
  const submitQuery: ChangesParts["session"]["submitQuery"] = (encode, decode, resolve, _, options) => {
    admit(options);
    const query = new ByteWriter();
    encode(query);
    state.polls += 1;
    retry = () => {
      const page = decode(new ByteReader(remote.answerNow(query.view()) ?? new Uint8Array(0)));
      if (options?.isPatient === true && Object(page).changes.length === 0) return;
      retry = undefined;
      resolve(page);
    };
    retry();
  };
  const localReplica = {
    query: (query: Uint8Array) => (state.isLocalTrusted ? local.answerNow(query) : undefined),
    follow: (applied: () => boolean) => (followers.add(applied), () => void followers.delete(applied)),
  };
  const ending = new AbortController();
  const see = (each: RevisionChanges) =>
    state.seen.push(`${each.revision} ${each.changes.map(({ record }) => Buffer.from(record.key)).join()}`);
  const changes = new Changes(
    pushed({ key: Buffer.from("a"), end: Buffer.from("b"), signal: ending.signal }, (each) => (see(each), pause)),
    {
      session: { submitQuery },
      localReplica,
      now: () => 0,
      revision: () => answerTo((resolve) => resolve(1)),
    },
  );
  const reading = (async () => {
    for await (const each of changes) see(each);
  })();
  /** Each key gets a slot of its own, and all are applied in one turn. */
  async function put(...keys: readonly string[]): Promise<void> {
    for (const key of keys) {
      const command = new ByteWriter();
      encodePut(command, key, "v");
      remote.machine.apply(new ByteReader(command.view()), new ByteWriter(), ++slot);
      if (!state.isLocalUp) continue;
      local.machine.apply(new ByteReader(command.view()), new ByteWriter(), slot);
      for (const applied of followers) state.woken += Number(applied());
    }
    retry?.();
    await settled();
  }
  return { state, put, changes, followers, end: () => (ending.abort(), reading) };
}

test("after its first change, a watch gets each change once and in order, without a long poll", async () => {
  const { state, put, followers, end } = watched();
  await settled();
  for (const keys of [["a1"], ["a2"], ["other"], ["a3", "other", "a4"]]) await put(...keys);
  expect(state).toMatchObject({ seen: ["2 a1", "3 a2", "5 a3", "7 a4"], polls: 1, woken: 2 });
  await end();
  expect(followers.size).toBe(0);
});

test("a replica whose state is in doubt is not used", async () => {
  const { state, put } = watched();
  await settled();
  await put("a1");
  state.isLocalTrusted = false;
  await put("a2");
  await put("a3");
  expect(state).toMatchObject({ seen: ["2 a1", "3 a2", "4 a3"], woken: 0 });
});

test("if the replica applies nothing more, the changes come from another one", async () => {
  const { state, put } = watched();
  await settled();
  await put("a1");
  state.isLocalUp = false;
  await put("a2");
  await expect.poll(() => state.seen, { timeout: 5000 }).toEqual(["2 a1", "3 a2"]);
  // It is known to be behind now, so there is no second wait.
  await put("a3");
  expect(state.seen.at(-1)).toBe("4 a3");
});

test("a request for progress ends the wait at once", async () => {
  const { state, put, changes } = watched();
  await settled();
  await put("a1");
  await put("other");
  changes.requestProgress();
  await settled();
  expect(state.seen).toEqual(["2 a1", "3 "]);
});

test("the further pages of many changes come by long poll, so that other work runs between them", async () => {
  const { state, put } = watched();
  await settled();
  await put("a");
  await put(...Array.from({ length: 25_000 }, (_, index) => `a${index}`));
  expect(state.seen).toHaveLength(25_001);
  expect(state.polls).toBeGreaterThan(1);
});

test("a request for progress is answered even if it arrives between two changes of a busy watch", async () => {
  const { state, put, changes } = watched();
  await settled();
  await put("a1");
  const putting = put("a2");
  changes.requestProgress();
  await putting;
  expect(state.seen).toEqual(["2 a1", "3 a2", "3 "]);
});

test("while the taker pauses, neither changes nor progress overtake the rest of a page", async () => {
  const pause = Promise.withResolvers<void>();
  const { state, put, changes, end } = watched(pause.promise);
  await settled();
  for (const keys of [["a1"], ["a2", "a3"], ["a4"]]) await put(...keys);
  changes.requestProgress();
  await settled();
  expect(state.seen).toEqual(["2 a1", "3 a2"]);
  pause.resolve();
  await expect.poll(() => state.seen).toEqual(["2 a1", "3 a2", "4 a3", "5 a4", "5 "]);
  await end();
});
