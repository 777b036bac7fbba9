import { describe, expect, test } from "vitest";
import { nodeOf, timing } from "../../src/index.ts";
import { encodeMessages, messagesOf } from "../../src/derecho/internal.ts";
import { client, Group, text } from "./group.ts";

describe("within a view", () => {
  test("all members deliver the values of all members in the same order", () => {
    const group = new Group(3);
    group.run();
    group.send(3, "c1", "c2");
    group.send(1, "a1");
    group.send(2, "b1");
    group.run();
    const order = group.delivered.get(1);
    expect(order).toHaveLength(4);
    expect([...(order ?? [])].sort()).toEqual(["a1", "b1", "c1", "c2"]);
    expect(group.delivered.get(2)).toEqual(order);
    expect(group.delivered.get(3)).toEqual(order);
  });

  test("members without values of their own do not delay the others", () => {
    const group = new Group(3);
    group.run();
    group.send(3, "only");
    group.run();
    for (const node of [1, 2, 3]) expect(group.delivered.get(node)).toEqual(["only"]);
    expect(group.underway).toEqual([]);
    expect(group.status(1)).toMatchObject({ delivered: 3, held: 3 });
  });

  test("no member delivers a value before all members have it", () => {
    const group = new Group(3);
    group.run();
    group.send(1, "a");
    group.run(({ to, message }) => message.kind !== "Multicast" || nodeOf(to) !== 3);
    for (const node of [1, 2, 3]) expect(group.delivered.get(node)).toEqual([]);
    group.run();
    for (const node of [1, 2, 3]) expect(group.delivered.get(node)).toEqual(["a"]);
  });

  test("lost messages are sent again", () => {
    const group = new Group(3);
    group.run();
    group.loses = ({ message }) => message.kind === "Multicast";
    group.send(2, "b");
    group.run();
    group.loses = () => false;
    group.ticks(40);
    for (const node of [1, 2, 3]) expect(group.delivered.get(node)).toEqual(["b"]);
    expect(group.status(1)).toMatchObject({ membership: 1 });
  });

  test("plain messages have their place among the commands, and clients can read them at any member", () => {
    const group = new Group(3);
    group.run();
    const value = encodeMessages(["x", "y"].map((each) => new TextEncoder().encode(each)));
    group.step(client, 3, { kind: "Follow", from: 1, through: Infinity });
    group.send(1, "a");
    group.step(client, 2, { kind: "Publish", sequence: 7, value });
    group.run();
    expect(group.delivered.get(3)).toEqual(["a"]);
    expect(group.answers).toContainEqual({ kind: "Published", sequence: 7 });
    const told = group.answers.find((answer) => answer.kind === "Delivered");
    expect(told?.values.flatMap((each) => messagesOf(each.value)).map(text)).toEqual(["x", "y"]);
    // The client requests the next messages, and gets an answer once there are some.
    group.answers.length = 0;
    group.step(client, 3, { kind: "Follow", from: told?.next ?? 0, through: Infinity });
    group.send(1, "b");
    group.run();
    expect(group.answers).toEqual([]);
    group.step(client, 1, { kind: "Publish", sequence: 8, value });
    group.run();
    expect(group.answers.map(({ kind }) => kind).sort()).toEqual(["Delivered", "Published"]);
    // The answer contains the slot of the question.
    const next = group.answers.find((answer) => answer.kind === "Delivered");
    expect(next).toMatchObject({ asked: told?.next, from: told?.next });
    // With `through`, the client also gets an answer if there is no message up to that slot.
    group.answers.length = 0;
    const from = next?.next ?? 0;
    group.step(client, 3, { kind: "Follow", from, through: from });
    group.send(1, "c");
    group.run();
    expect(group.answers).toMatchObject([{ kind: "Delivered", asked: from, values: [] }]);
  });

  test("a client gets no message after the slot that it names", () => {
    const group = new Group(1);
    const value = encodeMessages([new TextEncoder().encode("x")]);
    group.run();
    for (const sequence of [1, 2]) {
      group.step(client, 1, { kind: "Publish", sequence, value });
      group.run();
    }
    group.step(client, 1, { kind: "Follow", from: 1, through: 1 });
    expect(group.answers.at(-1)).toMatchObject({ kind: "Delivered", next: 2, values: [{ value }] });
  });

  test("a client that waits behind many requests learns its position before it is trimmed", () => {
    const group = new Group(1);
    group.run();
    group.step(client, 1, { kind: "Follow", from: 1, through: Number.MAX_SAFE_INTEGER });
    for (let slot = 1; slot <= 3; slot++) {
      expect(group.answers).toEqual([]);
      group.send(1, String(slot).repeat(400_000));
      group.run();
    }
    expect(group.answers).toMatchObject([{ kind: "Delivered", asked: 1, from: 1, next: 4, values: [] }]);
  });

  test("a group may have only one member", () => {
    const group = new Group(1);
    group.run();
    group.send(1, "a", "b");
    group.run();
    expect(group.delivered.get(1)).toEqual(["a", "b"]);
  });
});

describe("between views", () => {
  test("a stopped member is removed, and a value that only some members received is delivered by none or by all", () => {
    const group = new Group(3);
    group.run();
    group.send(3, "half");
    group.run(({ to, message }) => message.kind !== "Multicast" || nodeOf(to) !== 1);
    group.kill(3);
    group.loses = ({ from }) => nodeOf(from) === 3;
    group.send(1, "a");
    group.ticks(100);
    expect(group.status(1)).toMatchObject({ members: "1,2", membership: 2 });
    expect(group.delivered.get(1)).toEqual(["a"]);
    expect(group.delivered.get(2)).toEqual(["a"]);
  });

  test("a client learns between which messages the view has changed, and its members", () => {
    const group = new Group(3);
    const value = encodeMessages([new TextEncoder().encode("x")]);
    const follow = (from: number): void => group.step(client, 2, { kind: "Follow", from, through: Infinity });
    group.run();
    group.step(client, 1, { kind: "Publish", sequence: 1, value });
    group.run();
    group.kill(3);
    group.step(client, 1, { kind: "Publish", sequence: 2, value });
    group.ticks(100);
    group.answers.length = 0;
    follow(1);
    for (const answer of group.answers) if (answer.kind === "Delivered") follow(answer.next);
    const members = [1, 2, 3].map((node) => ({ node, life: 0 }));
    expect(group.answers).toMatchObject([
      { view: 1, members, values: [{ value }] },
      { view: 2, members: members.slice(0, 2), values: [{ value }] },
    ]);
  });

  test("a value that a stopped member has delivered is also delivered by all others", () => {
    const group = new Group(3);
    group.run();
    group.send(1, "a");
    // Only member 1 learns that all members have the value.
    group.run(({ to, message }) => message.kind !== "Row" || nodeOf(to) === 1);
    expect(group.delivered.get(1)).toEqual(["a"]);
    expect(group.delivered.get(2)).toEqual([]);
    group.kill(1);
    group.underway = [];
    group.ticks(100);
    expect(group.delivered.get(2)).toEqual(["a"]);
    expect(group.delivered.get(3)).toEqual(["a"]);
  });

  test("a minority refuses requests, and joins again later with all values that it missed", () => {
    const group = new Group(5, { timing });
    group.run();
    const isSmall = (node: number): boolean => node > 3;
    group.loses = ({ from, to }) => isSmall(nodeOf(from)) !== isSmall(nodeOf(to));
    group.send(5, "lost?");
    group.send(1, "a");
    group.ticks(200);
    expect(group.status(1)).toMatchObject({ members: "1,2,3" });
    expect(group.status(5)).toMatchObject({ membership: 1, state: "frozen" });
    expect(group.delivered.get(1)).toEqual(["a"]);
    expect(group.delivered.get(5)).toEqual([]);
    group.send(4, "refused");
    expect(group.answers.at(-1)).toMatchObject({ kind: "NoQuorum", reachable: 2, needed: 3 });
    group.loses = () => false;
    group.ticks(300);
    for (const node of [1, 2, 3, 4, 5]) {
      expect(group.status(node)).toMatchObject({ state: "member", membership: group.status(1).membership });
      expect(group.delivered.get(node)).toEqual(["a"]);
    }
    group.send(5, "again");
    group.run();
    expect(group.delivered.get(2)).toEqual(["a", "again"]);
  });

  test("after a restart of all members, no delivered value is lost", () => {
    const group = new Group(3);
    group.run();
    group.send(2, "b1", "b2");
    group.run();
    for (const node of [1, 2, 3]) group.kill(node);
    group.underway = [];
    for (const node of [1, 2, 3]) group.start(node);
    group.ticks(100);
    for (const node of [1, 2, 3]) expect(group.delivered.get(node)).toEqual(["b1", "b2"]);
    group.send(2, "b3");
    group.run();
    for (const node of [1, 2, 3]) expect(group.delivered.get(node)).toEqual(["b1", "b2", "b3"]);
  });

  test("a member without its log joins as a new member, and first gets the state", () => {
    const group = new Group(3, { holding: "ordered" });
    group.run();
    group.send(1, "a");
    group.run();
    group.kill(2);
    group.underway = [];
    group.start(2, { joins: true });
    group.ticks(200);
    expect(group.status(2)).toMatchObject({ state: "member", membership: group.status(1).membership });
    expect(group.delivered.get(2)).toEqual(["a"]);
    group.send(2, "b");
    group.run();
    for (const node of [1, 2, 3]) expect(group.delivered.get(node)).toEqual(["a", "b"]);
  });
});
