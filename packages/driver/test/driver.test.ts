import { limits } from "@synod/protocol";
import { describe, expect, test } from "vitest";
import { entry, failure, note, say, script, someone, Stage, vote, type Out } from "./stage.ts";

test("a turn sends messages at once, syncs once for all its entries, and then sends the messages that waited", () => {
  const stage = new Stage();
  expect(stage.turn(vote("a"), say("hello"), vote("b"))).toEqual([
    "send hello",
    "append a@0",
    "append b@0",
    "sync",
    "send after a",
    "send after b",
  ]);
});

test("a log that takes records in parts gets them without a copy, and fails like any other", () => {
  const stage = new Stage({ inParts: true });
  expect(stage.turn(vote("a", 7))).toEqual(["append a|@7", "sync", "send after a"]);
  stage.failing = "append";
  expect(stage.turn(vote("b"))).toEqual([]);
  expect(stage.failures).toEqual([failure]);
});

test("messages that wait for a long sync do not leave earlier, and other messages do not wait for it", () => {
  const stage = new Stage({ later: true });
  stage.turn(vote("a"));
  expect(stage.turn(vote("b"), say("hello"))).toEqual(["send hello", "append b@0"]);
  expect(stage.syncing).toBe(1);
  // The first sync says nothing of b, which was appended after it began.
  stage.finishSync();
  expect(stage.events.slice(-3)).toEqual(["synced", "send after a", "sync"]);
  stage.finishSync();
  expect(stage.events.slice(-2)).toEqual(["synced", "send after b"]);
});

test("a message to be sent after persisting waits for a running sync even if its turn persisted nothing", () => {
  const stage = new Stage({ later: true });
  stage.turn(vote("a"));
  stage.turn((out) => out.sendAfterPersist.push({ to: someone, message: note("depends on a") }));
  expect(stage.events).not.toContain("send depends on a");
  stage.finishSync();
  expect(stage.events.slice(-2)).toEqual(["send after a", "send depends on a"]);
});

test("a turn from within send is refused, because its votes would leave before their sync", () => {
  const stage = new Stage({ later: true });
  stage.turn(vote("a"));
  stage.sent = () => stage.turn(vote("b"));
  expect(() => stage.finishSync()).toThrow("turn was called from send");
  expect(stage.events).not.toContain("send after b");
});

test("a role whose sync has taken five seconds is silent until it ends", () => {
  const stage = new Stage({ later: true });
  stage.driver.pass(1000);
  stage.turn(vote("a"));
  stage.driver.pass(500);
  expect(stage.turn(say("early"))).toEqual(["send early"]);
  stage.driver.tick();
  expect(stage.turn(say("late"))).toEqual([]);
  stage.finishSync();
  expect(stage.turn(say("again"))).toEqual(["send again"]);
});

test("without entries there is no sync, and no message waits", () => {
  const stage = new Stage({ later: true });
  expect(stage.turn((out) => out.sendAfterPersist.push({ to: someone, message: note("now") }))).toEqual(["send now"]);
  expect(stage.driver.counters).toMatchObject({ turns: 1, messages: 1, entries: 0, syncs: 0 });
});

test.each(["append", "sync"] as const)(
  "after a failed %s the messages that waited never leave, and the failure is reported once",
  (at) => {
    const stage = new Stage();
    stage.failing = at;
    stage.turn(vote("a"));
    stage.failing = undefined;
    stage.turn(vote("b"), say("hello"));
    stage.role.onTick = say("tick");
    stage.driver.tick();
    stage.driver.act(say("act"));
    expect(stage.failures).toEqual([failure]);
    expect(stage.events.filter((event) => event.startsWith("send"))).toEqual([]);
  },
);

test("a sync that fails later stops the role, and drops the messages that came meanwhile", () => {
  const stage = new Stage({ later: true });
  stage.turn(vote("a"));
  stage.turn(vote("b"));
  stage.driver.post(someone, script(say("too late")));
  stage.finishSync(failure);
  expect(stage.failures).toEqual([failure]);
  expect(stage.events.at(-1)).toBe("synced");
  // A stopped driver that had something to do would keep its host turning for ever.
  expect(stage.driver.busy).toBe(false);
});

test("any other error of a log stops the role too, so that it does not answer from memory", () => {
  const error = new Error("EIO");
  const syncing = new Stage({ later: true });
  syncing.turn(vote("a"));
  syncing.finishSync(error as never);
  expect(syncing.failures).toEqual([error]);
  const appending = new Stage();
  const unencodable: (out: Out) => void = (out) => out.persist.push(undefined as never);
  expect(() => appending.turn(unencodable)).toThrow(TypeError);
  for (const stage of [syncing, appending]) {
    expect(stage.turn((out) => out.sendAfterPersist.push({ to: someone, message: note("again") }))).toEqual([]);
  }
});

test("a full segment is replaced once everything is synced, and the new one begins with the checkpoint", () => {
  const stage = new Stage({ segmentBytes: 6 });
  expect(stage.turn(vote("a"))).not.toContain("rotate checkpoint@0");
  expect(stage.turn(vote("b"))).toEqual(["append b@0", "sync", "send after b", "rotate checkpoint@0"]);
});

test("while the disk is stalled, a segment grows to four times its size before it is replaced", () => {
  const stage = new Stage({ segmentBytes: 3 });
  stage.isStalled = true;
  const rotates = ["a", "b", "c", "d"].map((what) => stage.turn(vote(what)).includes("rotate checkpoint@0"));
  expect(rotates).toEqual([false, false, false, true]);
});

test("a segment with a large checkpoint is full only when it has grown as much again", () => {
  const stage = new Stage({ segmentBytes: 2 });
  stage.turn(vote("a"));
  const rotations = (): number => stage.events.filter((event) => event.startsWith("rotate")).length;
  for (let turn = 0; turn < 10; turn++) stage.driver.tick();
  expect(rotations()).toBe(1);
  for (let turn = 0; turn < 10; turn++) stage.turn(vote("b"));
  expect(rotations()).toBe(3);
});

test("a full segment is replaced even if there is always unsynced data", () => {
  const stage = new Stage({ later: true, segmentBytes: 12 });
  stage.turn(vote("a", 1));
  for (let slot = 2; slot <= 6; slot++) {
    stage.turn(vote("b", slot), (out) => (out.trimThrough = slot - 1));
    stage.finishSync();
    if (stage.syncing === 0) stage.turn(vote("c", slot));
  }
  expect(stage.events).toContain("rotate checkpoint@0");
  expect(stage.events.filter((event) => event.startsWith("trim"))).not.toEqual([]);
});

test("a new segment makes appended entries durable, so the messages that waited leave", () => {
  const stage = new Stage({ later: true, segmentBytes: 4 });
  stage.turn(vote("a", 1));
  stage.turn(vote("b", 2));
  stage.finishSync();
  expect(stage.events.slice(-4)).toEqual(["synced", "send after a", "rotate checkpoint@0", "send after b"]);
  expect(stage.syncing).toBe(0);
});

test("segments are removed only when the entry that allows it is durable", () => {
  const stage = new Stage({ later: true });
  stage.turn(vote("trim"), (out) => (out.trimThrough = 7));
  expect(stage.events).not.toContain("trim 7");
  stage.finishSync();
  expect(stage.events.at(-1)).toBe("trim 7");
  // Once is enough.
  stage.turn();
  expect(stage.events.filter((event) => event === "trim 7")).toHaveLength(1);
});

test.each(["rotate", "trim"] as const)("a failed %s stops the role", (at) => {
  const stage = new Stage({ segmentBytes: 1 });
  stage.failing = at;
  stage.turn(vote("a", 1), (out) => (out.trimThrough = 1));
  expect(stage.failures).toEqual([failure]);
  expect(stage.turn(say("hello"))).toEqual([]);
});

describe("an unexpected error is not swallowed, and a role with a broken invariant sends nothing more", () => {
  const breaks = (): void => {
    throw new Error("broken invariant");
  };
  const halfDone = (out: Out): void => {
    say("half of it")(out);
    breaks();
  };

  test.each<[string, (stage: Stage) => void]>([
    ["a message", (stage) => stage.turn(say("before"), halfDone, say("after"))],
    ["a delivery", (stage) => stage.turn((out) => out.deliver.push(breaks))],
    ["an act", (stage) => stage.driver.act(halfDone)],
    [
      "a tick",
      (stage) => {
        stage.role.onTick = halfDone;
        stage.driver.tick();
      },
    ],
  ])("at %s", (_, happens) => {
    const stage = new Stage();
    expect(() => happens(stage)).toThrow("broken invariant");
    expect(stage.driver.busy).toBe(false);
    stage.role.onTick = say("tick");
    stage.driver.tick();
    stage.driver.act(say("act"));
    expect(stage.turn(say("hello"))).toEqual([]);
    expect(stage.events).toEqual([]);
  });
});

test("a delivery may call the role: the same turn carries out the result, including more deliveries", () => {
  const stage = new Stage();
  const happened = stage.turn((out) =>
    out.deliver.push(() =>
      stage.driver.act((inner) => {
        vote("from a delivery")(inner);
        inner.deliver.push(say("second delivery"));
      }),
    ),
  );
  expect(happened).toEqual(["send second delivery", "append from a delivery@0", "sync", "send after from a delivery"]);
  expect(stage.driver.counters.turns).toBe(1);
});

test("a call of the role outside a turn starts a turn", () => {
  const stage = new Stage();
  stage.driver.act(vote("a"));
  expect(stage.events).toEqual(["append a@0", "sync", "send after a"]);
});

test("the part behind a role hears that time passes even while the role has nothing to do, until the role stops", () => {
  const stage = new Stage();
  stage.driver.tick();
  stage.driver.pass(10);
  expect(stage.calls).toBe(2);
  stage.driver.stop();
  stage.driver.pass(10);
  expect(stage.calls).toBe(2);
});

test("a role that is stopped at a delivery, for example because its snapshot failed, delivers and sends nothing more", () => {
  const stage = new Stage();
  const happened = stage.turn((out) => {
    vote("a")(out);
    say("hello")(out);
    out.sendAfterPersist.push({ to: someone, message: note("waited") });
    out.deliver.push(() => stage.driver.stop());
    out.deliver.push(() => stage.events.push("second delivery"));
  });
  expect(happened).toEqual([]);
});

test("messages are refused and counted while too many wait for a sync", () => {
  const stage = new Stage({ later: true });
  stage.turn((out) => {
    vote("a")(out);
    for (let i = 1; i < limits.waitingMessages; i++) {
      out.sendAfterPersist.push({ to: someone, message: note("waits") });
    }
  });
  stage.driver.post(someone, note("one too many"));
  expect(stage.driver.busy).toBe(false);
  expect(stage.driver.counters.droppedMessages).toBe(1);
  stage.finishSync();
  stage.driver.post(someone, note("again"));
  expect(stage.driver.busy).toBe(true);
});

test("messages are also refused while too many bytes wait for a sync, but no longer once all are durable", () => {
  const stage = new Stage({ later: true });
  stage.turn(vote("a"));
  const large = "b".repeat(limits.unsyncedBytes / 4);
  stage.turn(...Array.from({ length: 5 }, () => vote(large)));
  stage.driver.post(someone, note("one too many"));
  expect(stage.driver.counters.droppedMessages).toBe(1);
  // That sync says nothing of them, but a new segment begins, which does.
  stage.finishSync();
  expect(stage.syncing).toBe(0);
  stage.driver.post(someone, note("again"));
  expect(stage.driver.busy).toBe(true);
});

test("a tick is a turn", () => {
  const stage = new Stage();
  stage.role.onTick = vote("tick");
  stage.driver.tick();
  expect(stage.events).toEqual(["append tick@0", "sync", "send after tick"]);
});

test("the role gets its entries back in order", () => {
  const stage = new Stage({ records: ["a@1", "b@2"] });
  expect(stage.driver.recover()).toMatchObject({ records: 2 });
  expect(stage.role.restored).toEqual(["a@1", "b@2"]);
});

test("a long log is trimmed over several ticks, which the role does not sleep through", () => {
  const stage = new Stage();
  Object.assign(stage.role, { quietTicks: 100 });
  stage.olderBytes = 10 * 1024 * 1024;
  stage.turn(vote("trim"), (out) => (out.trimThrough = 7));
  const left = [0, 1, 2].map(() => {
    const seen = [stage.olderBytes / 1024 / 1024, stage.driver.quietTicks];
    stage.driver.tick();
    return seen;
  });
  expect(left.join(" ")).toBe("6,0 2,0 0,100");
});

describe("a role that lets syncs wait", () => {
  const stageWithDelay = (): Stage => {
    const stage = new Stage();
    Object.assign(stage.role, { syncDelayTicks: 3 });
    return stage;
  };
  const keep = (text: string) => (out: Out) => void out.persist.push(entry(text));

  test("has its entries synced together, some ticks after the first one", () => {
    const stage = stageWithDelay();
    stage.turn(keep("a"));
    stage.driver.pass(2);
    stage.turn(keep("b"));
    expect(stage.events).toEqual(["append a@0", "append b@0"]);
    stage.driver.tick();
    stage.driver.pass(10);
    expect(stage.events).toEqual(["append a@0", "append b@0", "sync"]);
  });

  test("has them synced at once for a message that waits, even in a turn without entries", () => {
    const stage = stageWithDelay();
    stage.turn(keep("a"));
    const answer = (out: Out) => void out.sendAfterPersist.push({ to: someone, message: note("depends on a") });
    expect(stage.turn(answer)).toEqual(["sync", "send depends on a"]);
  });

  test("has them synced at once if they are large", () => {
    expect(stageWithDelay().turn(keep("a".repeat(256 * 1024)))).toContain("sync");
  });
});

test("each entry of a checkpoint keeps its bytes, although the codec writes all into one Buffer", () => {
  const stage = new Stage({ segmentBytes: 3 });
  stage.role.checkpoint = () => [entry("first"), entry("second")];
  expect(stage.turn(vote("a"))).toContain("rotate first@0,second@0");
});
