/** Many large values are never sent in one message, and are not repeated too early. */
import { expect, test } from "vitest";
import { addressOf, limits, newOutput, nodeOf, roleOf, type Address, type Envelope, type Value } from "@synod/protocol";
import * as fastByzantine from "@synod/protocol/fast-byzantine";

type Message = fastByzantine.Message;

const configuration = fastByzantine.configurationOf(6);
const { nodes } = configuration;
const slots = Array.from({ length: 40 }, (_, index) => index + 1);
const valueBytes = 500_000;
const unsigned = new Uint8Array(0);

/** These bytes differ between all values of this test. */
const digest = (value: Value): Uint8Array => value.slice(0, 16);

function valueOf(slot: number): Value {
  const value = new Uint8Array(valueBytes);
  new DataView(value.buffer).setUint32(0, valueBytes - 4, true);
  value[4] = slot;
  return value;
}

const bytesOf = (message: Message): number => ("value" in message ? message.value.length : 0);

/** Acceptors that voted for every slot in ballot 1, none of which is stable, and the proposer of ballot 2. */
function cast() {
  const acceptors = new Map(
    nodes.map((node) => {
      const role = new fastByzantine.Acceptor(configuration, node, digest);
      for (const slot of slots) role.restore({ kind: "Accept", ballot: 1, slot, value: valueOf(slot) });
      return [node, role];
    }),
  );
  const leader = new fastByzantine.Proposer(configuration, 2, digest);
  const said: Message[] = [];
  /** The largest number of bytes of values that one acceptor sent in one turn. */
  let mostBytes = 0;
  const turn = (
    role: fastByzantine.Acceptor | fastByzantine.Proposer,
    from: Address,
    message: Message,
  ): readonly Envelope<Message>[] => {
    const out = newOutput<Message, fastByzantine.Entry, fastByzantine.Delivery>();
    role.step(from, message, out);
    role.flush(out);
    return [...out.send, ...out.sendAfterPersist];
  };
  /** Delivers a message and all that follow from it, except those that acceptors hold back. */
  const play = (from: Address, message: Message, isKept: (node: number, message: Message) => boolean): void => {
    let toLeader: (readonly [Address, Message])[] = [[from, message]];
    while (toLeader.length > 0) {
      const answers: (readonly [Address, Message])[] = [];
      for (const [sender, received] of toLeader) {
        for (const { to, message: sent } of turn(leader, sender, received)) {
          said.push(sent);
          const acceptor = roleOf(to) === "acceptor" ? acceptors.get(nodeOf(to)) : undefined;
          if (acceptor === undefined || sent.kind === "Accept") continue;
          const replies = turn(acceptor, addressOf("proposer", 2), sent).map((reply) => reply.message);
          mostBytes = Math.max(
            mostBytes,
            replies.reduce((sum, reply) => sum + bytesOf(reply), 0),
          );
          for (const reply of replies) if (!isKept(nodeOf(to), reply)) answers.push([to, reply]);
        }
      }
      toLeader = answers;
    }
  };
  return { play, said, mostBytes: () => mostBytes };
}

function elected(isKept: (node: number, message: Message) => boolean) {
  const { play, said, mostBytes } = cast();
  for (const node of [3, 4, 5]) {
    play(addressOf("proposer", node), { kind: "Suspect", ballot: 1, signature: unsigned }, isKept);
  }
  const proposed = said.filter((message) => message.kind === "Accept").map(({ slot, value }) => [slot, value[4]]);
  const wanted = said.filter(({ kind }) => kind === "Wanted").length;
  return { proposed: new Map(proposed.map(([slot = 0, mark]) => [slot, mark])), wanted, mostBytes: mostBytes() };
}

test("an acceptor sends one value at a time, and the next leader proposes as many as fit into its window", () => {
  const { proposed, wanted, mostBytes } = elected(() => false);
  expect(mostBytes).toBe(valueBytes);
  expect(proposed.size).toBeGreaterThan(configuration.limits.windowBytes / valueBytes);
  for (const [slot, mark] of proposed) expect(mark).toBe(slot);
  // The leader requests each value from one acceptor. The last ones may be requested twice.
  expect(wanted).toBeLessThan(slots.length + nodes.length);
});

test("the leader gets a value that one acceptor holds back from another acceptor", () => {
  const { proposed } = elected((node, message) => message.kind === "Payload" && node === 4);
  expect(proposed.size).toBeGreaterThan(configuration.limits.windowBytes / valueBytes);
});

test("the leader waits for a value that no acceptor sends, because it may have been learned", () => {
  const { proposed } = elected((_node, message) => message.kind === "Payload" && message.slot === 40);
  expect(proposed.size).toBe(0);
});

const newOut = () => newOutput<Message, fastByzantine.Entry, fastByzantine.Delivery>();

function expectCommandsInFrames(sent: readonly Envelope<Message>[]): void {
  const sizes = sent.map(({ message }) => ("commands" in message ? message.commands.length : 0));
  expect(sizes.reduce((sum, size) => sum + size)).toBe(slots.length * valueBytes);
  expect(Math.max(...sizes)).toBeLessThan(limits.frameBytes);
}

test("a learner starts with a log that is larger than a frame", () => {
  const learner = new fastByzantine.Learner(configuration, 1, digest);
  const out = newOut();
  for (const from of slots)
    learner.restore({ kind: "Chosen", from, values: [{ value: valueOf(from) }], trimmedThrough: 0 });
  learner.tick(out);
  learner.flush(out);
  expectCommandsInFrames(out.send);
});

test("a proposer gets more copies of a request in one turn than fit into a frame", () => {
  const proposer = new fastByzantine.Proposer(configuration, 2, digest);
  const out = newOut();
  for (const sequence of slots)
    proposer.step(addressOf("client", 1), { kind: "Request", sequence, command: valueOf(1) }, out);
  proposer.flush(out);
  expectCommandsInFrames(out.send);
});

test("the leader repeats a large proposal later than a small one", () => {
  const leader = new fastByzantine.Proposer(configuration, 1, digest);
  const out = newOut();
  leader.tick(out);
  for (const command of [valueOf(1), Uint8Array.of(1, 0, 0, 0, 1)])
    leader.step(addressOf("client", 1), { kind: "Request", sequence: 1, command }, out);
  leader.flush(out);
  for (let tick = 0; tick < 4 * configuration.timing.retryTicks; tick++) leader.tick(out);
  const sent = out.sendAfterPersist.filter(({ to }) => to === addressOf("acceptor", 3));
  expect(sent.flatMap(({ message }) => (message.kind === "Accept" ? message.slot : []))).toEqual([1, 2, 2, 2, 2, 1, 2]);
});
