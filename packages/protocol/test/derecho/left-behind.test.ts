/** Members that lack values, or that a view has left behind. Other members rely on what these members report. */
import { describe, expect, test } from "vitest";
import { Holdings } from "../../src/derecho/holdings.ts";
import { Stays } from "../../src/derecho/stays.ts";
import { limits, newOutput, nodeOf, timing } from "../../src/index.ts";
import * as derecho from "../../src/derecho/internal.ts";
import { client, Group, memberOf } from "./group.ts";

const value = new TextEncoder().encode("v");
const plain = derecho.encodeMessages([value]);
const emptyRow = { promised: 0, accepted: 0, through: 0, next: [], joiners: [] };

const viewOf = (number: number, after: number, ...nodes: readonly number[]): derecho.View => ({
  kind: "View",
  number,
  after,
  members: nodes.map((node) => ({ node, life: 0 })),
});

/** Member 3 of three, without the others. */
class Alone {
  readonly member: derecho.Member;
  readonly out: derecho.Output = newOutput();

  constructor(changes: Partial<derecho.Configuration> = {}, options: derecho.MemberOptions = {}) {
    this.member = new derecho.Member(derecho.configurationOf(3, changes), 3, () => 0.5, options);
  }

  /** A member also gets its own row, once that is durable. */
  step(from: number, message: derecho.Message): void {
    this.member.step(memberOf(from), message, this.out);
    this.flush();
  }

  flush(): void {
    this.member.flush(this.out);
    for (const { to, message } of this.out.sendAfterPersist.splice(0)) {
      this.out.send.push({ to, message });
      if (to === memberOf(3)) this.step(3, message);
    }
  }

  publish(): void {
    this.member.step(client, { kind: "Publish", sequence: 1, value: plain }, this.out);
    this.flush();
    this.flush();
  }

  sent(kind: derecho.Message["kind"]): readonly derecho.Message[] {
    return this.out.send.map(({ message }) => message).filter((message) => message.kind === kind);
  }
}

describe("the slots that a member reports as held", () => {
  test("do not include slots of a frozen view when its snapshot becomes durable", () => {
    const alone = new Alone();
    alone.step(1, viewOf(2, 5, 1, 2, 3));
    alone.member.installed(5, alone.out);
    alone.step(1, { kind: "Multicast", view: 2, from: 6, values: [{ value }] });
    alone.step(2, { kind: "Multicast", view: 2, from: 7, values: [{ value }] });
    expect(alone.member.status()).toMatchObject({ held: 0 });
    alone.step(1, { kind: "Row", view: 2, held: 5, ...emptyRow, promised: 4 });
    alone.member.snapshotted(5, alone.out);
    alone.flush();
    expect(alone.member.status()).toMatchObject({ state: "frozen", held: 5 });
  });

  test("do not include slots of a later view, so it installs no snapshot from there", () => {
    const alone = new Alone();
    alone.step(1, viewOf(2, 5, 1, 2, 3));
    const fetch = (slot: number): boolean => {
      while (alone.sent("FetchSnapshot").length === 0) {
        alone.member.tick(alone.out);
        const asked = alone.out.send.find(({ message }) => message.kind === "CatchUp");
        alone.out.send.length = 0;
        if (asked !== undefined) {
          alone.step(nodeOf(asked.to), { kind: "Chosen", from: 1, values: [], trimmedThrough: 4 });
        }
      }
      const to = alone.out.send.find(({ message }) => message.kind === "FetchSnapshot")?.to ?? client;
      alone.out.send.length = 0;
      const part = { kind: "SnapshotPart", slot, offset: 0, sizeBytes: 1, bytes: value } as const;
      alone.member.step(to, part, alone.out);
      return alone.out.deliver.some(({ kind }) => kind === "part");
    };
    expect(fetch(9)).toBe(false);
    alone.member.refused();
    expect(fetch(5)).toBe(true);
  });

  test("include the slots of lost snapshots, so that no delivered value is lost", () => {
    const group = new Group(3);
    group.run();
    group.send(1, "a", "b", "c");
    group.run();
    group.tell(1, (member, out) => member.snapshotted(2, out));
    group.tell(1, (member, out) => member.snapshotted(5, out));
    for (const node of [1, 2, 3]) group.kill(node);
    group.underway = [];
    for (const node of [1, 2, 3]) group.start(node);
    group.ticks(200);
    for (const node of [1, 2, 3]) expect(group.delivered.get(node)).toEqual(["a", "b", "c"]);
  });

  test("are the same after another restart, even if its log is shorter by then", () => {
    const lives = [new Alone(), new Alone()];
    const values = Array.from({ length: 10 }, () => ({ value }));
    const log: derecho.Entry[] = [viewOf(2, 5, 1, 2, 3), { kind: "Held", from: 1, values }, { kind: "Trim", slot: 2 }];
    for (const { member, out } of lives) {
      for (const entry of log) member.restore(entry);
      member.flush(out);
      expect(out.sendAfterPersist.at(-1)?.message).toMatchObject({ kind: "Row", held: 10 });
      // The member gets the values before its view again.
      log.push(...out.persist, { kind: "Held", from: 3, values: values.slice(0, 3) });
    }
  });

  test("do not include values that the view has excluded, even after a restart without its snapshot", () => {
    const first = new Alone();
    const second = new Alone();
    const values = Array.from({ length: 10 }, () => ({ value }));
    const log: derecho.Entry[] = [viewOf(1, 0, 1, 2, 3), { kind: "Held", from: 1, values }, { kind: "Trim", slot: 2 }];
    for (const entry of log) first.member.restore(entry);
    first.flush();
    first.step(1, viewOf(2, 8, 1, 2, 3));
    first.member.installed(8, first.out);
    first.member.snapshotted(8, first.out);
    for (const entry of [...log, ...first.out.persist]) second.member.restore(entry);
    second.member.installed(8, second.out);
    second.member.snapshotted(8, second.out);
    second.flush();
    expect(second.member.status()).toMatchObject({ held: 8 });
  });

  test("do not include slots of a view with another identity of the node", () => {
    const alone = new Alone({ holding: "ordered" }, { joins: true });
    alone.step(1, viewOf(2, 0, 1, 2, 3));
    alone.step(1, { kind: "Multicast", view: 2, from: 1, values: [{ value }] });
    expect(alone.member.status()).toMatchObject({ state: "joining", held: 0 });
  });
});

describe("a log stores", () => {
  test("all values that waited for an earlier one, in records of limited size", () => {
    const alone = new Alone({ limits: { ...limits, answerBytes: 1 } });
    alone.flush();
    alone.step(2, { kind: "Multicast", view: 1, from: 2, values: [{ value }] });
    alone.step(3, { kind: "Multicast", view: 1, from: 3, values: [{ value }] });
    alone.out.persist.length = 0;
    alone.step(1, { kind: "Multicast", view: 1, from: 1, values: [{ value }] });
    expect(alone.out.persist.map((entry) => entry.kind === "Held" && [entry.from, entry.values.length])).toEqual([
      [1, 1],
      [2, 1],
      [3, 1],
    ]);
  });
});

describe("a view waits", () => {
  test("for a joining node only if it has all values that were trimmed", () => {
    const group = new Group(3, { timing });
    group.run();
    group.kill(3);
    group.ticks(200);
    group.send(1, "a", "b");
    group.run();
    for (const node of [1, 2]) {
      group.tell(node, (member, out) => member.snapshotted(1, out));
      group.tell(node, (member, out) => member.snapshotted(2, out));
    }
    const join = { kind: "Join", life: 9, view: Number(group.status(1).membership) } as const;
    for (const held of [0, 1]) {
      for (const node of [1, 2]) group.step(memberOf(3), node, { ...join, held });
      group.ticks(20);
      expect(group.status(1).members).toBe(held === 0 ? "1,2" : "1,2,3");
    }
  });

  test("for a joining node that is as far behind as usual under load", () => {
    const group = new Group(3, { timing, limits: { ...limits, learnerSlots: 64, batchBytes: 1 } });
    group.run();
    group.kill(3);
    group.ticks(200);
    group.send(1, ...Array.from({ length: 200 }, (_, index) => `${index}`));
    group.ticks(20);
    const join = { kind: "Join", life: 9, view: Number(group.status(1).membership), held: 0 } as const;
    for (const node of [1, 2]) group.step(memberOf(3), node, join);
    group.ticks(20);
    expect(group.status(1).members).toBe("1,2,3");
  });

  test("for a snapshot of the state before it, and requests it again if the disk was full", () => {
    const alone = new Alone();
    alone.step(1, viewOf(2, 5, 1, 2, 3));
    alone.member.installed(5, alone.out);
    for (let tick = 0; tick < timing.retryTicks; tick++) alone.member.tick(alone.out);
    expect(alone.out.deliver).toContainEqual({ kind: "snapshot" });
  });
});

test("a node outside the view requests a snapshot until it is durable, because it cannot join before", () => {
  const alone = new Alone();
  alone.step(1, viewOf(2, 0, 1, 2));
  alone.member.installed(5, alone.out);
  const tickOn = (): void => {
    for (let tick = 0; tick < timing.retryTicks; tick++) alone.member.tick(alone.out);
  };
  tickOn();
  expect(alone.out.deliver).toContainEqual({ kind: "snapshot" });
  alone.member.snapshotted(5, alone.out);
  alone.out.deliver.length = 0;
  tickOn();
  expect(alone.out.deliver).toEqual([]);
});

test("a restarted node keeps its log when it first receives a later view", () => {
  const alone = new Alone();
  const values = Array.from({ length: 5 }, () => ({ value }));
  for (const entry of [viewOf(2, 0, 1, 2), { kind: "Held", from: 1, values } as const]) alone.member.restore(entry);
  alone.step(1, viewOf(3, 5, 1, 2, 3));
  expect(alone.member.status()).toMatchObject({ state: "member", held: 5 });
});

test("a command that looks like the beginning of plain messages is ignored", () => {
  const group = new Group(1);
  group.run();
  for (const zeros of [1, 3, 4]) {
    group.step(client, 1, { kind: "Request", sequence: zeros, command: new Uint8Array(zeros) });
  }
  group.send(1, "a");
  group.run();
  expect(group.delivered.get(1)).toEqual(["a"]);
});

describe("a client does not get the confirmation of a plain message", () => {
  test("from a member that has skipped a view", () => {
    const alone = new Alone();
    alone.flush();
    alone.publish();
    expect(alone.sent("Multicast")).toHaveLength(2);
    alone.step(1, viewOf(3, 9, 1, 2, 3));
    alone.flush();
    expect(alone.sent("Published")).toEqual([]);
  });

  test("from a member that has installed the state of a later view", () => {
    const alone = new Alone();
    alone.step(1, viewOf(3, 0, 1, 2));
    alone.step(2, viewOf(4, 3, 1, 2, 3));
    alone.member.installed(9, alone.out);
    alone.member.snapshotted(9, alone.out);
    alone.publish();
    expect(alone.sent("Published")).toEqual([]);
  });

  test("from a node that learns of a view without it", () => {
    const alone = new Alone();
    alone.step(1, viewOf(3, 0, 1, 2));
    alone.step(1, { kind: "Chosen", from: 1, values: Array.from({ length: 9 }, () => ({ value })), trimmedThrough: 0 });
    alone.step(2, viewOf(4, 3, 1, 2, 3));
    alone.publish();
    expect(alone.sent("Published")).toEqual([]);
    expect(alone.member.status()).toMatchObject({ state: "joining", held: 9 });
  });
});

describe("a new view begins", () => {
  test("if one member sends messages but receives none", () => {
    const group = new Group(3, { timing });
    group.run();
    group.loses = ({ from, to }) => nodeOf(to) === 3 && nodeOf(from) !== 3;
    group.ticks(400);
    group.send(1, "a");
    group.ticks(100);
    expect(group.delivered.get(1)).toEqual(["a"]);
    expect(group.delivered.get(2)).toEqual(["a"]);
  });

  test("only once a joining node can receive messages", () => {
    const group = new Group(3, { timing });
    group.run();
    group.kill(3);
    group.ticks(200);
    const { membership } = group.status(1);
    group.loses = ({ to }) => nodeOf(to) === 3;
    group.start(3, { joins: true });
    group.ticks(200);
    expect(group.status(1)).toMatchObject({ members: "1,2", membership });
    group.loses = () => false;
    group.ticks(200);
    expect(group.status(3)).toMatchObject({ state: "member", members: "1,2,3" });
  });

  test("for a member whose view has no other members left, once it learns of another view", () => {
    const group = new Group(5, { timing });
    group.run();
    group.kill(4);
    group.kill(5);
    group.ticks(200);
    expect(group.status(1)).toMatchObject({ members: "1,2,3" });
    group.loses = ({ from, to }) => (nodeOf(from) === 1) !== (nodeOf(to) === 1);
    group.start(4);
    group.start(5);
    group.ticks(300);
    group.kill(2);
    group.ticks(200);
    group.kill(3);
    group.ticks(200);
    expect(group.status(4)).toMatchObject({ state: "member", members: "4,5" });
    group.loses = () => false;
    group.ticks(300);
    expect(group.status(1)).toMatchObject({ state: "member", members: "4,5,1" });
  });
});

test("a log with a trimmed and a repeated part has each value in its slot after a restart", () => {
  const holdings = new Holdings(limits);
  const entry = (from: number, ...sizes: readonly number[]): derecho.Entry & { readonly kind: "Held" } => ({
    kind: "Held",
    from,
    values: sizes.map((size) => ({ value: new Uint8Array(size) })),
  });
  holdings.restore(entry(1, 1, 2, 3, 4));
  holdings.forget(2);
  holdings.restore(entry(1, 1, 2, 3, 4, 5));
  expect([3, 4, 5, 6].map((slot) => holdings.valueOf(slot)?.length)).toEqual([3, 4, 5, undefined]);
});

describe("a member that answers but receives no more values", () => {
  const lacksMessages = (group: Group): void => {
    group.run();
    group.loses = ({ to, message }) => nodeOf(to) === 3 && message.kind === "Multicast";
  };

  test("is removed when a majority waits for it, and joins again once it has all values", () => {
    const group = new Group(3, { timing });
    lacksMessages(group);
    group.send(1, "a");
    group.ticks(100);
    expect(group.status(1)).toMatchObject({ membership: 1, members: "1,2,3" });
    expect(group.delivered.get(1)).toEqual([]);
    group.ticks(100);
    for (const node of [1, 2, 3]) expect(group.delivered.get(node)).toEqual(["a"]);
    for (const node of [1, 2, 3]) expect(group.status(node)).toMatchObject({ state: "member", members: "1,2,3" });
    expect(Number(group.status(1).membership)).toBeGreaterThan(2);
  });

  test("stays as long as it receives some values from time to time", () => {
    const group = new Group(3, { timing });
    lacksMessages(group);
    const { loses } = group;
    for (let count = 0; count < 5; count++) {
      group.loses = loses;
      group.send(1, `${count}`, "more");
      group.ticks(80);
      group.loses = () => false;
      group.ticks(20);
    }
    expect(group.status(1)).toMatchObject({ membership: 1 });
  });

  test("stays if all others lack the same value, because the sender is the cause", () => {
    const group = new Group(3, { timing });
    group.run();
    group.loses = ({ from, message }) => nodeOf(from) === 1 && message.kind === "Multicast";
    group.send(1, "a");
    group.ticks(400);
    expect(group.status(2)).toMatchObject({ membership: 1 });
    group.loses = () => false;
    group.ticks(200);
    expect(group.delivered.get(2)).toEqual(["a"]);
  });
});

describe("a node that was removed", () => {
  const all = viewOf(1, 0, 1, 2, 3);
  const two = viewOf(2, 0, 1, 2);

  test("may join again at once, and later each time if it never stays long", () => {
    const stays = new Stays(timing);
    const waits: number[] = [];
    let now = 0;
    for (let times = 0; times < 10; times++) {
      stays.changes(all, two, now);
      const out = now;
      while (stays.isKeptOut(3, now)) now += 1;
      waits.push((now - out) / timing.electionTicks);
      stays.changes(two, all, now);
      now += timing.electionTicks;
    }
    expect(waits).toEqual([0, 2, 4, 8, 16, 32, 64, 64, 64, 64]);
    now += 64 * timing.electionTicks;
    stays.changes(all, two, now);
    expect(stays.isKeptOut(3, now)).toBe(false);
  });

  test("does not interrupt the others again and again if it keeps failing", () => {
    const group = new Group(3, { timing });
    group.run();
    let views = 0;
    for (let time = 0; time < 40; time++) {
      group.kill(3);
      group.ticks(50);
      group.start(3);
      group.ticks(20);
      if (time === 19) views = Number(group.status(1).membership);
    }
    expect(Number(group.status(1).membership) - views).toBeLessThan(6);
  });
});
