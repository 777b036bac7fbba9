import { addressOf, nodeOf, type Address } from "@synod/protocol";
import * as multi from "@synod/protocol/multi";
import { MemoryNetwork } from "@synod/transports/memory";
import { FrameWriter, newCodec } from "@synod/wire";
import { beforeEach, expect, test } from "vitest";
import { Host, type HostedActor } from "../src/index.ts";

const codec = newCodec<multi.Message>(multi.layout);
const here = addressOf("acceptor", 1);
const beside = addressOf("learner", 1);
const there = addressOf("proposer", 2);
const far = addressOf("proposer", 3);
const group = 3;

/** An actor that records its messages, and answers as the test says. */
class Recorder implements HostedActor<multi.Message> {
  readonly got: { readonly from: Address; readonly message: multi.Message }[] = [];
  onTurn: (messages: readonly multi.Message[]) => void = () => undefined;
  ticks = 0;
  turns = 0;
  #inbox: multi.Message[] = [];

  post(from: Address, message: multi.Message): void {
    this.got.push({ from, message });
    this.#inbox.push(message);
  }

  get busy(): boolean {
    return this.#inbox.length > 0;
  }

  turn(): void {
    this.turns += 1;
    const inbox = this.#inbox;
    this.#inbox = [];
    this.onTurn(inbox);
  }

  tick(): void {
    this.ticks += 1;
  }
}

/** Everything that waits to be done: deliveries and turns, in order. */
let jobs: (() => void)[] = [];
let network: MemoryNetwork;
let arrived: Uint8Array[] = [];

beforeEach(() => {
  jobs = [];
  arrived = [];
  network = new MemoryNetwork({ later: (job) => jobs.push(job) });
});

function run(): void {
  for (let job = jobs.shift(); job !== undefined; job = jobs.shift()) job();
}

/** A host at endpoint 1: each node is an endpoint. What it sends to 2 is kept in `arrived`. */
function newHost(checksum = true): Host<multi.Message> {
  network.endpoint(2).receive((frame) => arrived.push(frame));
  return new Host<multi.Message>({
    transport: network.endpoint(1),
    codec,
    group,
    checksum,
    route: nodeOf,
    later: (turn) => jobs.push(turn),
  });
}

test("a frame may wait only if all of its messages may", () => {
  const waits: (boolean | undefined)[] = [];
  const transport = network.endpoint(1);
  const host = new Host<multi.Message>({
    transport: Object.assign(transport, {
      sendParts: (_to: number, _parts: readonly Uint8Array[], mayWait?: boolean) => waits.push(mayWait) > 0,
    }),
    codec,
    group,
    checksum: false,
    route: nodeOf,
    later: (turn) => jobs.push(turn),
  });
  const message: multi.Message = { kind: "Accepted", ballot: 1, slot: 1 };
  for (const each of [[true, true], [true, false], [false, true], [true]]) {
    for (const mayWait of each) host.send(here, there, message, mayWait);
    run();
  }
  expect(waits).toEqual([true, false, false, true]);
});

function frameOf(to: Address, message: multi.Message, options = { group, checksum: true }): Uint8Array<ArrayBuffer> {
  const writer = new FrameWriter(codec, options);
  writer.add(far, to, message);
  return writer.take();
}

const probe = (round: number): multi.Message => ({ kind: "Probe", round });

test("messages for one endpoint travel in one frame per turn", () => {
  const host = newHost();
  for (const round of [1, 2, 3]) host.send(here, there, probe(round));
  expect(arrived).toHaveLength(0);
  run();
  expect(arrived).toHaveLength(1);
  host.send(here, there, probe(4));
  run();
  expect(arrived).toHaveLength(2);
});

test("a flush sends the collected frames before an actor keeps the thread busy, and only once", () => {
  const host = newHost();
  const actor = new Recorder();
  const leftBefore: number[] = [];
  host.attach(here, actor);
  actor.onTurn = () => {
    host.flush();
    jobs.shift()?.();
    leftBefore.push(arrived.length);
  };
  host.send(here, there, probe(1));
  host.send(there, here, probe(2));
  run();
  expect(leftBefore).toEqual([1]);
  expect(arrived).toHaveLength(1);
});

test("an arriving message goes to the actor with its address, and a turn follows", () => {
  const host = newHost();
  const actor = new Recorder();
  host.attach(here, actor);
  network.endpoint(3).send(1, frameOf(here, probe(7)));
  run();
  expect(actor.got).toEqual([{ from: far, message: probe(7) }]);
  expect(actor.turns).toBe(1);
});

test("a message for an unknown address is counted and dropped", () => {
  const host = newHost();
  const actor = new Recorder();
  host.attach(here, actor);
  host.detach(here);
  network.endpoint(3).send(1, frameOf(here, probe(7)));
  run();
  expect(actor.got).toEqual([]);
  expect(host.counters).toEqual({ frames: 1, refusedFrames: 0, refusedMessages: 0, strayMessages: 1, sentMessages: 0 });
});

test.each([
  ["damaged", () => Uint8Array.from(frameOf(here, probe(7)), (byte, at) => (at === 40 ? byte ^ 1 : byte))],
  ["of another group", () => frameOf(here, probe(7), { group: group + 1, checksum: true })],
  ["without a checksum", () => frameOf(here, probe(7), { group, checksum: false })],
  ["of no sense", () => new Uint8Array([1, 2, 3])],
])("a frame %s is refused, and the host continues", (_name, bad) => {
  const host = newHost();
  const actor = new Recorder();
  host.attach(here, actor);
  const peer = network.endpoint(3);
  peer.send(1, bad());
  peer.send(1, frameOf(here, probe(8)));
  run();
  expect(host.counters).toEqual({ frames: 2, refusedFrames: 1, refusedMessages: 0, strayMessages: 0, sentMessages: 0 });
  expect(actor.got).toEqual([{ from: far, message: probe(8) }]);
});

test("a frame with a false sender is refused as a whole", () => {
  const host = newHost();
  const actor = new Recorder();
  host.attach(here, actor);
  const lie = new FrameWriter(codec, { group, checksum: true });
  lie.add(far, here, probe(1));
  lie.add(there, here, probe(2));
  const liar = network.endpoint(3);
  liar.send(1, lie.take());
  liar.send(1, frameOf(here, probe(3)));
  // The host also refuses a frame that uses an address of the host itself.
  const own = new FrameWriter(codec, { group, checksum: true });
  own.add(beside, here, probe(4));
  liar.send(1, own.take());
  run();
  expect(actor.got).toEqual([{ from: far, message: probe(3) }]);
  expect(host.counters).toMatchObject({ frames: 3, refusedFrames: 2 });
});

test("a full frame leaves, and the message that did not fit begins the next one", () => {
  const host = newHost(false);
  const value = new Uint8Array(40_000);
  for (const slot of [1, 2, 3]) host.send(here, there, { kind: "Accept", ballot: 1, slot, commitPoint: 0, value });
  run();
  expect(arrived.map(({ length }) => Math.floor(length / value.length))).toEqual([2, 1]);
});

test("actors of one host answer each other within a turn, without a frame", () => {
  const host = newHost();
  const one = new Recorder();
  const other = new Recorder();
  host.attach(here, one);
  host.attach(beside, other);
  one.onTurn = () => host.send(here, beside, probe(2));
  other.onTurn = () => host.send(beside, there, probe(3));
  host.send(there, here, probe(1));
  jobs.shift()?.();
  expect(other.got).toEqual([{ from: here, message: probe(2) }]);
  run();
  expect(arrived).toHaveLength(1);
});

test("actors that answer each other without end do not block others", () => {
  const host = newHost();
  const one = new Recorder();
  const other = new Recorder();
  host.attach(here, one);
  host.attach(beside, other);
  one.onTurn = () => {
    host.send(here, beside, probe(1));
    host.send(here, there, probe(1));
  };
  other.onTurn = () => host.send(beside, here, probe(1));
  host.send(there, here, probe(1));
  jobs.shift()?.();
  // The turn has ended, its messages are on their way, and another turn is scheduled.
  expect(jobs).toHaveLength(2);
});

test("a tick reaches every actor, and the messages that it causes leave", () => {
  const host = newHost();
  const actor = new Recorder();
  actor.tick = () => host.send(here, there, probe(1));
  host.attach(here, actor);
  host.tick();
  run();
  expect(arrived).toHaveLength(1);
});

test("an actor that is woken takes a turn", () => {
  const host = newHost();
  const actor = new Recorder();
  host.attach(here, actor);
  actor.post(there, probe(1));
  host.wake();
  run();
  expect(actor.turns).toBe(1);
});

test("actors that keep each other busy end an overdue turn, so that their frames leave", () => {
  let pages = 0;
  let sentAfter = 0;
  network.endpoint(2).receive(() => (sentAfter = pages));
  const host = new Host<multi.Message>({
    transport: network.endpoint(1),
    codec,
    group,
    checksum: true,
    route: nodeOf,
    later: (turn) => jobs.push(turn),
    isOverdue: () => pages >= 3,
  });
  const acceptor = new Recorder();
  const learner = new Recorder();
  host.attach(here, acceptor);
  host.attach(beside, learner);
  acceptor.onTurn = () => host.send(here, beside, probe(pages));
  learner.onTurn = () => void (++pages < 10 && host.send(beside, here, probe(pages)));
  host.send(here, there, probe(0));
  run();
  expect([sentAfter, pages]).toEqual([3, 10]);
});
