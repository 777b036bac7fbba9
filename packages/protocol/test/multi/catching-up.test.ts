/** How a learner that is behind gets missing values: the nodes that it asks, and the answers that it accepts. */
import { describe, expect, test } from "vitest";
import { limits, majority, newOutput, timing, type Address } from "../../src/index.ts";
import { changed, encodeMembership, membershipOf, Memberships, unchanged } from "../../src/internal.ts";
import { Acceptor, configurationOf, Learner, type Message } from "../../src/multi/index.ts";
import { accept, acceptor, chosen, heartbeat, learner, nothing, proposer } from "./stage.ts";
import { sent, sentKind, step, tick, turn } from "./stage.ts";

describe("a learner that is behind", () => {
  /** Lets time pass until the learner sends something. */
  function nextSent(role: Learner): readonly { readonly to: Address; readonly message: Message }[] {
    for (let ticks = 0; ticks < 100; ticks++) {
      const messages = sent(tick(role));
      if (messages.length > 0) return messages;
    }
    return [];
  }

  test("asks its own acceptor first, then the others in turn, and stops when it has all values", () => {
    const role = new Learner(configurationOf(3), 2);
    const ask = (node: number): unknown => [{ to: acceptor(node), message: { kind: "CatchUp", from: 1 } }];
    for (const node of [2, 3, 1, 2]) expect(nextSent(role)).toEqual(ask(node));
    step(role, acceptor(2), chosen(1, []));
    expect(nextSent(role)).toEqual([]);
    step(role, proposer(1), heartbeat(1, 1));
    expect(nextSent(role)).toHaveLength(1);
  });

  test("asks the sender of values for more, and forwards values of other nodes to its own acceptor", () => {
    const role = new Learner(configurationOf(3), 2);
    const own = step(role, acceptor(2), chosen(1, ["a"]));
    expect(sent(own)).toEqual([{ to: acceptor(2), message: { kind: "CatchUp", from: 2 } }]);
    const other = chosen(1, ["a", "b"]);
    expect(sent(step(role, acceptor(3), other))).toEqual([
      { to: acceptor(2), message: other },
      { to: acceptor(3), message: { kind: "CatchUp", from: 3 } },
    ]);
    expect(sent(step(role, acceptor(3), other))).toEqual([]);
  });

  const largePage = chosen(1, ["x".repeat(2 ** 20)]);
  const ticksUntilAsked = (role: Learner | Acceptor): number =>
    Array.from({ length: 1000 }).findIndex(() => sentKind(tick(role), "CatchUp").length > 0);

  test("waits for the next large page longer than the last one took, because another node would send a copy", () => {
    const role = new Learner(configurationOf(3), 2);
    step(role, proposer(1), heartbeat(1, 9));
    expect([nextSent(role), nextSent(role)].flat().map(({ to }) => to)).toEqual([acceptor(2), acceptor(3)]);
    for (let ticks = 0; ticks < 100; ticks++) tick(role);
    step(role, acceptor(3), largePage);
    expect(ticksUntilAsked(role)).toBeCloseTo(200, -1);
  });

  test("does not take the copy of a large page for a quick answer", () => {
    const role = new Learner(configurationOf(3), 2);
    step(role, proposer(1), heartbeat(1, 9));
    for (let ticks = 0; ticks < 104; ticks++) tick(role);
    step(role, acceptor(3), largePage);
    step(role, acceptor(3), largePage);
    expect(ticksUntilAsked(role)).toBeGreaterThan(150);
    // One slow page must not delay the change to another node for ever.
    for (let page = 0; page < 30; page++) step(role, acceptor(3), largePage);
    expect(ticksUntilAsked(role)).toBeLessThan(timing.electionTicks);
  });

  test("its acceptor does not ask for the large pages that the learner forwards, unless they end too early", () => {
    const role = new Acceptor(configurationOf(3), 2);
    step(role, proposer(1), heartbeat(1, 9));
    step(role, learner(2), largePage);
    expect(ticksUntilAsked(role)).toBe(16 * timing.electionTicks);
    step(role, learner(2), chosen(2, ["small"]));
    expect(ticksUntilAsked(role)).toBe(timing.retryTicks);
  });

  describe("whose acceptor has missed slots 1 to 3", () => {
    /** Slot 6 is of an earlier leader, and slot 8 is not known to be chosen. */
    function returned(): Acceptor {
      const role = new Acceptor(configurationOf(3), 2);
      step(role, proposer(1), accept(1, 6, "overruled"));
      for (const slot of [4, 5, 7, 8]) step(role, proposer(3), accept(3, slot, `v${slot}`, Math.min(slot - 1, 7)));
      return role;
    }

    test.each([
      [3, []],
      [4, ["v4", "v5"]],
      [6, []],
      [7, ["v7"]],
      [8, []],
    ])("gets from slot %i on only what the present leader has proposed and committed", (from, values) => {
      const answer = sent(step(returned(), learner(2), { kind: "CatchUp", from }));
      expect(answer).toEqual([{ to: learner(2), message: chosen(from, values) }]);
    });

    test("gets the later values from it as soon as another node has sent the missed ones", () => {
      const role = returned();
      expect(sent(step(role, learner(2), chosen(2, ["v2"])))).toEqual([]);
      expect(sent(step(role, learner(2), chosen(3, ["v3"])))).toEqual([
        { to: learner(2), message: chosen(4, ["v4", "v5"]) },
      ]);
      expect(sentKind(step(role, acceptor(1), chosen(3, ["v3"])), "Chosen")).toEqual([]);
    });
  });

  test("also asks the new members, because all members that it knew may have left", () => {
    const role = new Learner(configurationOf(3, { identities: 9 }), 1);
    const members = Memberships.first(membershipOf([1, 2, 3], majority(3)), 3);
    const next = changed(membershipOf([1, 2, 3], majority(3)), { add: 4, remove: 3 }, 9);
    if (typeof next === "string") throw new Error(next);
    const { bytes } = members.chosen(1, encodeMembership(next));
    step(role, proposer(1), { kind: "Heartbeat", ballot: 1, commitPoint: 1, round: 1, memberships: bytes });
    // A leader that was disconnected sends older memberships.
    step(role, proposer(1), heartbeat(1, 1));
    const asked = [1, 2, 3, 4, 5].flatMap(() => nextSent(role).map(({ to }) => to));
    expect(asked).toEqual([1, 2, 3, 4, 1].map(acceptor));
  });

  const fetching = (): Learner => {
    const role = new Learner(configurationOf(3), 2);
    const asked = sent(step(role, acceptor(3), chosen(1, [], 10)));
    expect(asked).toEqual([{ to: learner(3), message: { kind: "FetchSnapshot", slot: 0, offset: 0 } }]);
    return role;
  };
  const part = (slot: number, offset: number, length = 5, sizeBytes = 12): Message => ({
    kind: "SnapshotPart",
    slot,
    offset,
    sizeBytes,
    bytes: new Uint8Array(length),
  });

  test("fetches a snapshot in parts if the log no longer contains the values", () => {
    const role = fetching();
    const first = step(role, learner(3), part(10, 0));
    expect(first.deliver).toMatchObject([{ kind: "part", slot: 10, offset: 0 }]);
    // The next parts are requested at once, because messages may take long.
    expect(sent(first)).toEqual(
      [5, 10].map((offset) => ({ to: learner(3), message: { kind: "FetchSnapshot", slot: 10, offset } })),
    );
    // Parts from another learner, repeated parts, and parts of another snapshot have no effect. An early part waits.
    for (const [from, message] of [
      [learner(1), part(10, 5)],
      [learner(3), part(10, 0)],
      [learner(3), part(9, 5)],
      [learner(3), part(10, 10, 2)],
    ] as const) {
      expect(step(role, from, message)).toEqual(nothing);
    }
    const last = step(role, learner(3), part(10, 5));
    expect(last.deliver).toMatchObject([{ offset: 5 }, { offset: 10 }]);
    expect(sent(last)).toEqual([]);
    expect(turn((out) => role.installed(10, out, unchanged)).deliver).toEqual([]);
    expect(step(role, acceptor(3), chosen(11, ["k"])).deliver).toMatchObject([{ slot: 11 }]);
  });

  describe("after a snapshot of node 3", () => {
    const received = (): Learner => {
      const role = fetching();
      step(role, learner(3), part(10, 0, 12));
      return role;
    };
    const installed = (): Learner => {
      const role = received();
      turn((out) => role.installed(10, out, unchanged));
      step(role, proposer(1), heartbeat(1, 30));
      return role;
    };
    /** Whether the learner fetches a snapshot when it hears that the log of this node begins after slot 20. */
    const fetchesFrom = (role: Learner, node: number): boolean =>
      sentKind(step(role, acceptor(node), chosen(11, [], 20)), "FetchSnapshot").length > 0;

    test("fetches no snapshot of another node while the log of node 3 helps", () => {
      const role = installed();
      for (let slot = 11; slot < 20; slot++) {
        for (let ticks = 0; ticks < 4 * timing.electionTicks; ticks++) tick(role);
        expect(fetchesFrom(role, 1)).toBe(false);
        expect(step(role, acceptor(3), chosen(slot, ["k"])).deliver).toMatchObject([{ slot }]);
      }
    });

    test("still waits for node 3 after an install that took long", () => {
      const role = received();
      for (let ticks = 0; ticks < 100 * timing.electionTicks; ticks++) expect(sent(tick(role))).toEqual([]);
      role.installed(10, newOutput(), unchanged);
      expect(fetchesFrom(role, 1)).toBe(false);
    });

    test("fetches one if node 3 is silent, has trimmed its log, or sent a damaged snapshot", () => {
      const waiting = installed();
      for (let ticks = 0; ticks < 8 * timing.electionTicks; ticks++) tick(waiting);
      expect(fetchesFrom(waiting, 1)).toBe(true);
      expect(fetchesFrom(installed(), 3)).toBe(true);
      const refusing = received();
      refusing.refused();
      expect(fetchesFrom(refusing, 1)).toBe(true);
    });
  });

  test("begins again if the snapshot has changed, was removed, or is too old", () => {
    for (const message of [part(11, 5), part(10, 5, 0), part(0, 5)]) {
      const role = fetching();
      step(role, learner(3), part(10, 0));
      expect(step(role, learner(3), message).deliver).toEqual([]);
      expect(sentKind(step(role, acceptor(1), chosen(1, [], 10)), "FetchSnapshot")).toEqual([
        { kind: "FetchSnapshot", slot: 0, offset: 0 },
      ]);
    }
  });

  test("requests a lost part again, and asks another node if the learner stays silent", () => {
    const role = fetching();
    expect(nextSent(role)).toEqual([{ to: learner(3), message: { kind: "FetchSnapshot", slot: 0, offset: 0 } }]);
    for (let ticks = 0; ticks < timing.electionTicks; ticks++) tick(role);
    expect(nextSent(role)).toMatchObject([{ message: { kind: "CatchUp", from: 1 } }]);
  });

  test("first requests 8 parts at a time, and after a pause the missing ones", () => {
    const role = fetching();
    const asked = (output: ReturnType<typeof step>): readonly number[] =>
      sent(output).map(({ message }) => (message.kind === "FetchSnapshot" ? message.offset : -1));
    expect(asked(step(role, learner(3), part(10, 0, 5, 100)))).toEqual([5, 10, 15, 20, 25, 30, 35, 40]);
    expect(asked(step(role, learner(3), part(10, 15, 5, 100)))).toEqual([]);
    expect(nextSent(role).map(({ message }) => message)).toMatchObject(
      [5, 10, 20, 25, 30, 35, 40].map((offset) => ({ offset })),
    );
    expect(asked(step(role, learner(3), part(10, 5, 5, 100)))).toEqual([45]);
    expect(asked(step(role, learner(3), part(10, 10, 5, 100)))).toEqual([50, 55]);
  });

  /** Fetches 400 parts over a connection with this round trip and this time for each part. */
  function fetchOver(roundTripTicks: number, partTicks: number) {
    const role = fetching();
    const arrivals = [{ offset: 0, at: roundTripTicks }];
    let now = 0;
    let asked = 0;
    let maxUnderWay = 0;
    let parts = 0;
    const take = (output: ReturnType<typeof step>): void => {
      parts += output.deliver.length;
      for (const { message } of sent(output)) {
        // A connection drops the copies of a part that is under way.
        if (message.kind !== "FetchSnapshot" || message.offset <= asked) continue;
        asked = message.offset;
        arrivals.push({ offset: asked, at: Math.max(now + roundTripTicks, (arrivals.at(-1)?.at ?? 0) + partTicks) });
      }
      maxUnderWay = Math.max(maxUnderWay, arrivals.length);
    };
    for (; arrivals.length > 0; now++) {
      for (let next = arrivals[0]; next !== undefined && next.at <= now; next = arrivals[0]) {
        arrivals.shift();
        take(step(role, learner(3), part(10, next.offset, 1, 400)));
      }
      take(tick(role));
    }
    return { parts, maxUnderWay, roundTrips: now / roundTripTicks };
  }

  test("requests up to 32 parts at a time from a busy node, as many bytes as the leader may have in flight", () => {
    const { parts, maxUnderWay, roundTrips } = fetchOver(timing.electionTicks / 4, 0);
    expect([parts, maxUnderWay]).toEqual([400, limits.windowBytes / limits.snapshotPartBytes]);
    expect(roundTrips).toBeLessThan(400 / 24);
  });

  test.each([
    [1, timing.electionTicks],
    [4, 8],
    [10, 8],
  ])("requests the parts of one election time, but at least 8, if each takes %i ticks", (partTicks, expected) => {
    const { parts, maxUnderWay } = fetchOver(1, partTicks);
    expect([parts, maxUnderWay]).toEqual([400, expected]);
  });

  test("repeats only 8 of 32 requests after a pause, and finishes although all 32 were lost", () => {
    const role = fetching();
    for (let offset = 0; offset < 40; offset++) step(role, learner(3), part(10, offset, 1, 72));
    for (const first of [40, 48, 56, 64]) {
      const offsets = nextSent(role).map(({ message }) => (message.kind === "FetchSnapshot" ? message.offset : -1));
      expect(offsets).toEqual(Array.from({ length: 8 }, (_, index) => first + index));
      for (const offset of offsets) expect(step(role, learner(3), part(10, offset, 1, 72)).deliver).toHaveLength(1);
    }
  });

  test("doubles the wait after each repetition, until a part arrives", () => {
    const role = fetching();
    const repeatsIn = (ticks: number): number[] =>
      Array.from({ length: ticks }, (_, index) => index + 1).filter(() => sent(tick(role)).length > 0);
    for (let offset = 0; offset < 200; offset++) {
      step(role, learner(3), part(10, offset, 1, 1000));
      tick(role);
    }
    for (const offset of [200, 201]) {
      step(role, learner(3), part(10, offset, 1, 1000));
      expect(repeatsIn(10 * timing.retryTicks)).toEqual([1, 2, 4, 8].map((times) => times * timing.retryTicks));
    }
  });

  test("keeps all 31 parts that arrive before a lost one", () => {
    const role = fetching();
    for (let offset = 0; offset < 72; offset++) if (offset !== 40) step(role, learner(3), part(10, offset, 1, 72));
    expect(step(role, learner(3), part(10, 40, 1, 72)).deliver).toHaveLength(32);
  });

  test("waits longer for the first part after each time that none arrived", () => {
    const role = new Learner(configurationOf(3), 2);
    const waited = [1, 2, 3].map(() => ticksOfSilentFetch(role));
    const [first = 0, second = 0, third = 0] = waited;
    expect(second).toBeGreaterThan(1.5 * first);
    expect(third).toBeGreaterThan(1.5 * second);
  });

  /** Nodes 1 and 3 have trimmed their logs, and share a connection that carries a part in `partTicks`. Returns the delivered parts. */
  function fetchSlowly(role: Learner, partTicks: number, maxTicks: number): number {
    const senders = [1, 3].map((node) => ({ node, offsets: [] as number[], sentTicks: 0 }));
    let parts = 0;
    const take = (output: ReturnType<typeof step>): void => {
      for (const each of output.deliver) if (each.kind === "part") parts = each.offset + 1;
      for (const { to, message } of sent(output)) {
        if (message.kind === "CatchUp") take(step(role, to, chosen(1, [], 10)));
        const offsets = senders.find(({ node }) => to === learner(node))?.offsets;
        // A connection drops the copies of a part that is under way.
        if (message.kind === "FetchSnapshot" && !offsets?.includes(message.offset)) offsets?.push(message.offset);
      }
    };
    take(step(role, proposer(1), heartbeat(1, 10)));
    for (let ticks = 0; ticks < maxTicks && parts < 10; ticks++) {
      take(tick(role));
      const busy = senders.filter(({ offsets }) => offsets.length > 0);
      for (const sender of busy) {
        sender.sentTicks += 1 / busy.length;
        if (sender.sentTicks < partTicks) continue;
        sender.sentTicks = 0;
        take(step(role, learner(sender.node), part(10, sender.offsets.shift() ?? 0, 1, 10)));
      }
    }
    return parts;
  }

  test.each([50, 210, 300, 420, 850, 1700])(
    "finishes in the time of 40 parts if each of 10 takes %i ticks",
    (partTicks) => {
      expect(fetchSlowly(new Learner(configurationOf(3), 2), partTicks, 40 * partTicks)).toBe(10);
    },
  );

  /** The time until the learner gives up a fetch from a node that sends nothing. */
  function ticksOfSilentFetch(role: Learner): number {
    step(role, acceptor(3), chosen(1, [], 10));
    let ticks = 0;
    while (sentKind(tick(role), "CatchUp").length === 0) ticks += 1;
    return ticks;
  }

  test("leaves a silent node after 16 election times at most, unless late parts have shown a slow connection", () => {
    const role = new Learner(configurationOf(3), 2);
    const electionTimes = (): number => Math.floor(ticksOfSilentFetch(role) / timing.electionTicks);
    expect(Array.from({ length: 7 }, electionTimes)).toEqual([1, 2, 4, 8, 16, 16, 16]);
    step(role, learner(1), part(10, 0, 5, 100));
    expect(Array.from({ length: 3 }, electionTimes)).toEqual([16, 32, 32]);
    const afterLateParts = Array.from({ length: 6 }, () => {
      step(role, learner(1), part(10, 0, 5, 100));
      return electionTimes();
    });
    expect(afterLateParts).toEqual([32, 64, 128, 256, 256, 256]);
    step(role, acceptor(2), chosen(1, []));
    tick(role);
    step(role, proposer(1), heartbeat(1, 10));
    expect(electionTimes()).toBe(16);
  });

  test("continues after a pause that is no longer than the transfer before it", () => {
    const role = fetching();
    const pass = (ticks: number): readonly Message[] =>
      Array.from({ length: ticks }, () => sent(tick(role)).map(({ message }) => message)).flat();
    const half = timing.electionTicks / 2;
    for (let offset = 0; offset < 40; offset += 5) {
      step(role, learner(3), part(10, offset, 5, 100));
      pass(half);
    }
    const asked = pass(5 * half);
    expect(asked.length).toBeGreaterThan(1);
    for (const message of asked) expect(message).toMatchObject({ kind: "FetchSnapshot", slot: 10 });
    expect(step(role, learner(3), part(10, 40, 5, 100)).deliver).toHaveLength(1);
    expect(pass(20 * half)).toContainEqual({ kind: "CatchUp", from: 1 });
  });
});
