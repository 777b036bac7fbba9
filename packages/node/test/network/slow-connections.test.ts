import { addressOf, roleOf, unchanged } from "@synod/protocol/internal";
import type { Heartbeat, Message } from "@synod/protocol/internal/multi";
import { endpointOfNode } from "@synod/transports/internal/network";
import { performance } from "node:perf_hooks";
import { describe, expect, onTestFinished, test, vi } from "vitest";
import { LastHeartbeats } from "../../src/network/slow/last-heartbeats.ts";
import { SlowConnections } from "../../src/network/slow/slow-connections.ts";

const large = new Uint8Array(4096);
const small = new Uint8Array(4095);
const accept = (slot: number, value = large, ballot = 1): Message => ({
  kind: "Accept",
  ballot,
  slot,
  commitPoint: 0,
  value,
});

describe("a large message", () => {
  function sender() {
    const path = { sentBytes: 700, takenBytes: 0, flushes: 0 };
    const slow = new SlowConnections(1, { send: () => undefined, flush: () => void (path.flushes += 1) }, () => path);
    const sends = (message: Message, node = 2): boolean => !slow.drops(addressOf("acceptor", node), message);
    return { path, slow, sends };
  }

  const promise = {
    kind: "Promised",
    ballot: 1,
    chosenThrough: 0,
    next: 0,
    missingThrough: 0,
    memberships: unchanged,
  } as const;

  test.each<[string, (number: number, value: typeof large) => Message]>([
    ["Accept", accept],
    ["Promised", (from, value) => ({ ...promise, from, accepted: [{ slot: from, ballot: 1, value }] })],
    ["Chosen", (from, value) => ({ kind: "Chosen", from, values: [{ value }], trimmedThrough: 0 })],
    ["SnapshotPart", (offset, bytes) => ({ kind: "SnapshotPart", slot: 1, offset, sizeBytes: 9999, bytes })],
  ])("of the kind %s is sent again only after the other end has taken it", (_, messageOf) => {
    const { path, sends } = sender();
    expect([1, 1, 2].map((number) => sends(messageOf(number, large)))).toEqual([true, false, true]);
    expect([3, 3].map((number) => sends(messageOf(number, small)))).toEqual([true, true]);
    expect(sends(messageOf(1, large), 3)).toBe(true);
    Object.assign(path, { sentBytes: 9000, takenBytes: 700 });
    expect(sends(messageOf(1, large))).toBe(false);
    path.takenBytes = 9000;
    expect([1, 1].map((number) => sends(messageOf(number, large)))).toEqual([true, false]);
  });

  test("is sent again at once in another ballot, or on a new connection", () => {
    const { slow, sends } = sender();
    expect([1, 1, 4].map((ballot) => sends(accept(1, large, ballot)))).toEqual([true, false, true]);
    slow.opened(endpointOfNode(2));
    expect(sends(accept(1, large, 4))).toBe(true);
  });

  test("does not share a frame with the first heartbeat of a leader", () => {
    const { path, sends } = sender();
    const flushesAfter = (message: Message): number => (sends(message) ? path.flushes : NaN);
    expect([accept(1, small), accept(2), accept(3), accept(3, large, 4)].map(flushesAfter)).toEqual([0, 1, 1, 2]);
  });
});

describe("the last heartbeat", () => {
  const leader = addressOf("proposer", 1);
  const heartbeat: Heartbeat = { kind: "Heartbeat", ballot: 1, commitPoint: 0, round: 7, memberships: unchanged };
  const toBoth = ["acceptor 7", "proposer 7"];

  /** Returns a function that gives the repeated heartbeats after a message, or a part of a frame, arrives at a time. */
  function follower() {
    let now = 0;
    const delivered: string[] = [];
    const deliver = (_: number, to: number, { round }: Heartbeat) => void delivered.push(`${roleOf(to)} ${round}`);
    const heartbeats = new LastHeartbeats(2, deliver, () => now);
    heartbeats.hear(leader, heartbeat);
    return (atMs: number, message?: Message): readonly string[] => {
      now = atMs;
      if (message === undefined) heartbeats.repeat(1);
      else heartbeats.hear(leader, message);
      return delivered.splice(0);
    };
  }

  test("is repeated every 100 ms while a frame or values arrive, until 5 seconds after the last value", () => {
    const at = follower();
    expect([at(99), at(100), at(199), at(200, accept(1))]).toEqual([[], toBoth, [], toBoth]);
    expect([at(5200), at(5300)]).toEqual([toBoth, []]);
  });

  test.each([
    { frame: "fast", partsMs: [0, 99], closesAtMs: Infinity, lastMs: 0 },
    { frame: "slow", partsMs: [0, 100, 120], closesAtMs: Infinity, lastMs: 1100 },
    { frame: "slow and long", partsMs: [0, 100, 920], closesAtMs: Infinity, lastMs: 1900 },
    { frame: "slow, and its connection closes", partsMs: [0, 100], closesAtMs: 450, lastMs: 400 },
  ])("is repeated in silence for $lastMs ms if a frame was $frame", ({ partsMs, closesAtMs, lastMs }) => {
    vi.useFakeTimers({ now: 0 });
    const clock = vi.spyOn(performance, "now").mockImplementation(() => Date.now());
    onTestFinished(() => {
      clock.mockRestore();
      vi.useRealTimers();
    });
    const times = new Set<number>();
    const host = { send: () => void times.add(Date.now()), flush: () => undefined };
    const progress = () => (Date.now() < closesAtMs ? { sentBytes: 0, takenBytes: 0 } : undefined);
    const slow = new SlowConnections(2, host, progress, globalThis);
    slow.hear(leader, heartbeat);
    for (const ms of partsMs) {
      vi.advanceTimersByTime(ms - Date.now());
      slow.receiving(endpointOfNode(1), ms);
    }
    vi.runAllTimers();
    expect([...times]).toEqual(Array.from({ length: lastMs / 100 }, (_, index) => 100 * (index + 1)));
  });

  test("is the last one that asks for an answer", () => {
    const at = follower();
    at(50, { ...heartbeat, round: 0 });
    expect(at(100)).toEqual(toBoth);
    at(150, { ...heartbeat, round: 8 });
    expect([at(249), at(250)]).toEqual([[], ["acceptor 8", "proposer 8"]]);
  });

  test.each<[Message, readonly string[]]>([
    [{ kind: "TakeOver", ballot: 1 }, []],
    [{ kind: "Prepare", ballot: 2, from: 1 }, []],
    [{ kind: "Prepare", ballot: 1, from: 1 }, toBoth],
  ])("after %j is repeated to %j", (message, receivers) => {
    const at = follower();
    at(50, message);
    expect(at(100)).toEqual(receivers);
  });

  test("is not repeated for other messages, or after its sender has probed", () => {
    const at = follower();
    expect([at(100, { kind: "CatchUp", from: 1 }), at(200, { kind: "Probe", round: 1 }), at(300)]).toEqual([
      [],
      [],
      [],
    ]);
  });
});
