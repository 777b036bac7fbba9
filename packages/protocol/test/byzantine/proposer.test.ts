import { addressOf, newOutput, type Address } from "@synod/protocol";
import * as byzantine from "@synod/protocol/byzantine";
import { beforeEach, describe, expect, test } from "vitest";

const digest = (bytes: Uint8Array): Uint8Array => Uint8Array.of(bytes.length, ...bytes.subarray(0, 8));
const configuration = byzantine.configurationOf(4, digest);
const client = addressOf("client", 101);
/** The first four bytes of a command are the number of bytes that follow. */
const command = Uint8Array.of(1, 0, 0, 0, 42);

let out = newOutput<byzantine.Message, byzantine.Entry, byzantine.Delivery>();
let proposer: byzantine.Proposer;
beforeEach(() => {
  out = newOutput();
  proposer = new byzantine.Proposer(configuration, 2);
});

const promised = (ballot: number): byzantine.Promised => ({
  kind: "Promised",
  ballot,
  stable: 0,
  checkpoints: [],
  votes: [],
  signature: Uint8Array.of(1),
});
const standing = (ballot: number): byzantine.Message => ({ kind: "Standing", ballot, stable: 0, chosenThrough: 0 });
const step = (from: Address, message: byzantine.Message): void => proposer.step(from, message, out);
const sent = (kind: string): readonly byzantine.Message[] =>
  [...out.send, ...out.sendAfterPersist].map(({ message }) => message).filter((message) => message.kind === kind);

test("a proposer leads with the promises of a quorum, also if its own acceptor reports the ballot later", () => {
  step(addressOf("acceptor", 2), standing(1));
  step(client, { kind: "Request", sequence: 1, command });
  for (const node of [1, 3]) step(addressOf("acceptor", node), promised(2));
  proposer.flush(out);
  expect(sent("NewView")).toEqual([]);
  step(addressOf("acceptor", 4), promised(2));
  step(addressOf("acceptor", 2), standing(2));
  proposer.flush(out);
  expect(out.persist).toEqual([{ kind: "Entered", ballot: 2 }]);
  expect(sent("NewView")).toHaveLength(4);
  expect(sent("Accept")).toHaveLength(4);
});

test("a proposer leads only its own ballots, and each only once, also after a restart", () => {
  for (const node of [1, 2, 3]) step(addressOf("acceptor", node), promised(3));
  expect(out.persist).toEqual([]);
  proposer.restore({ kind: "Entered", ballot: 6 });
  for (const node of [1, 2, 3]) for (const ballot of [2, 6]) step(addressOf("acceptor", node), promised(ballot));
  expect(out.persist).toEqual([]);
  for (const node of [1, 2, 3]) step(addressOf("acceptor", node), promised(10));
  expect(out.persist).toEqual([{ kind: "Entered", ballot: 10 }]);
});

test("a promise without valid proofs does not count", () => {
  const votes = [
    { slot: 1, ballot: 1, digest: digest(command), certificate: [{ acceptor: 1, signature: Uint8Array.of(1) }] },
  ];
  step(addressOf("acceptor", 1), { ...promised(2), votes });
  step(addressOf("acceptor", 3), { ...promised(2), stable: 4 });
  step(addressOf("acceptor", 4), promised(2));
  expect(out.persist).toEqual([]);
});

test("one promise for a much higher ballot does not prevent a proposer from leading lower ones", () => {
  const far = 2 + 4 * 2 ** 40;
  step(addressOf("acceptor", 1), promised(far));
  for (const node of [2, 3, 4]) step(addressOf("acceptor", node), promised(2));
  expect(out.persist).toEqual([{ kind: "Entered", ballot: 2 }]);
  step(addressOf("acceptor", 1), promised(far));
  for (const node of [2, 3, 4]) step(addressOf("acceptor", node), promised(6));
  expect(out.persist.at(-1)).toEqual({ kind: "Entered", ballot: 6 });
});

describe("a promise counts only with the values of its votes", () => {
  const other = Uint8Array.of(1, 0, 0, 0, 43);
  const certificate = [1, 3, 4].map((acceptor) => ({ acceptor, signature: Uint8Array.of(1) }));
  const vote = (slot: number, value: Uint8Array) => ({ slot, ballot: 1, digest: digest(value), certificate });
  const both = { ...promised(2), votes: [vote(1, command), vote(2, other)] };
  const payload = (node: number, slot: number, value: Uint8Array): void =>
    step(addressOf("acceptor", node), { kind: "Payload", slot, value });

  test("which the proposer requests one by one, and compares with their digests", () => {
    for (const node of [1, 3]) step(addressOf("acceptor", node), promised(2));
    step(addressOf("acceptor", 4), both);
    step(addressOf("acceptor", 4), both);
    expect(sent("Wanted")).toEqual([1, 1].map((slot) => ({ kind: "Wanted", slot })));
    payload(4, 1, other);
    payload(3, 1, command);
    payload(4, 1, command);
    payload(4, 1, command);
    expect(sent("Wanted").slice(2)).toEqual([{ kind: "Wanted", slot: 2 }]);
    expect(out.persist).toEqual([]);
    payload(4, 2, other);
    proposer.flush(out);
    expect(out.persist).toEqual([{ kind: "Entered", ballot: 2 }]);
    expect([...new Set(sent("Accept"))]).toMatchObject([
      { slot: 1, value: command },
      { slot: 2, value: other },
    ]);
  });

  test("but a no-op needs no value", () => {
    for (const node of [1, 3]) step(addressOf("acceptor", node), promised(2));
    step(addressOf("acceptor", 4), { ...promised(2), votes: [vote(1, new Uint8Array(0))] });
    expect(sent("Wanted")).toEqual([]);
    expect(out.persist).toEqual([{ kind: "Entered", ballot: 2 }]);
  });

  test("so the proposer continues without an acceptor that holds them back", () => {
    step(addressOf("acceptor", 1), both);
    for (const node of [2, 3, 4]) step(addressOf("acceptor", node), promised(2));
    expect(out.persist).toEqual([{ kind: "Entered", ballot: 2 }]);
  });
});

test("a command counts as requested when two other proposers relay it", () => {
  const relayed: byzantine.Message = { kind: "Relayed", command };
  step(addressOf("proposer", 1), relayed);
  step(addressOf("proposer", 1), relayed);
  expect(sent("Vouched")).toEqual([]);
  step(addressOf("proposer", 4), relayed);
  expect(sent("Vouched")).toEqual([{ kind: "Vouched", digest: digest(command) }]);
});

test("a proposer relays a late request, and doubts the leader if it is still not served", () => {
  const { retryTicks, electionTicks } = configuration.timing;
  step(addressOf("acceptor", 2), standing(1));
  step(client, { kind: "Request", sequence: 1, command });
  const tick = (count: number): void => {
    for (let ticks = 0; ticks < count; ticks++) proposer.tick(out);
  };
  tick(retryTicks);
  expect(sent("Relayed")).toHaveLength(3);
  tick(2 * electionTicks - retryTicks - 1);
  expect(sent("Doubted")).toEqual([]);
  tick(1);
  expect(sent("Doubted")).toEqual([{ kind: "Doubted", ballot: 1 }]);
  out = newOutput();
  step(addressOf("acceptor", 2), { kind: "Served", through: 1, commands: [{ digest: digest(command) }] });
  tick(4 * electionTicks);
  expect(sent("Doubted")).toEqual([]);
});

test("a served request that others relay is late only if its client repeats it here", () => {
  const ticks = (): void => {
    for (let tick = 0; tick < 3 * configuration.timing.electionTicks; tick++) proposer.tick(out);
  };
  step(addressOf("acceptor", 2), standing(1));
  step(addressOf("acceptor", 2), { kind: "Served", through: 1, commands: [{ digest: digest(command) }] });
  for (const node of [1, 4]) step(addressOf("proposer", node), { kind: "Relayed", command });
  ticks();
  expect(out.send.map(({ message }) => message.kind)).toEqual(["Vouched"]);
  step(client, { kind: "Request", sequence: 1, command });
  ticks();
  expect([sent("Relayed"), sent("Doubted")]).not.toContainEqual([]);
});

test("a large request is repeated rarely, but relayed before the leader is suspected", () => {
  step(addressOf("acceptor", 2), standing(2));
  for (const node of [1, 3, 4]) step(addressOf("acceptor", node), promised(2));
  const large = new Uint8Array(configuration.limits.valueBytes);
  new DataView(large.buffer).setUint32(0, large.length - 4, true);
  step(client, { kind: "Request", sequence: 1, command: large });
  proposer.flush(out);
  const counts = (): number[] => ["Accept", "Relayed", "Doubted"].map((kind) => sent(kind).length);
  for (let tick = 0; tick < 40; tick++) proposer.tick(out);
  expect(counts()).toEqual([4, 3, 0]);
  for (let tick = 0; tick < 60; tick++) proposer.tick(out);
  expect(counts().slice(0, 2)).toEqual([8, 3]);
});
