import { addressOf, nodeOf } from "@synod/protocol";
import * as multi from "@synod/protocol/multi";
import { newTransportCounters } from "@synod/transports/internal";
import { FrameWriter, newCodec, readFrame } from "@synod/wire";
import { expect, test } from "vitest";
import { Host } from "../src/index.ts";

const codec = newCodec(multi.layout);
const learner = addressOf("learner", 1);
const second = addressOf("acceptor", 2);
const third = addressOf("acceptor", 3);
const inner = 100;

/** The host of node 1, whose learner is in another thread. The endpoint of any other node is its number. */
function newHost() {
  const sent = [];
  const takers = new Map();
  const transportOf = (checksum) => ({
    counters: newTransportCounters(),
    receive: (take) => takers.set(checksum, take),
    send(endpoint, frame) {
      readFrame(codec, frame, { requireChecksum: checksum }, (from, to) => sent.push({ endpoint, from, to }));
      return true;
    },
  });
  const host = new Host({
    ...{ transport: transportOf(true), inner: { endpoint: inner, transport: transportOf(false) } },
    ...{ codec, group: 0, checksum: true, later: () => undefined },
    route: (address) => (address === learner ? inner : nodeOf(address)),
  });
  return (source, from, to) => {
    const writer = new FrameWriter(codec, { group: 0, checksum: source !== inner });
    writer.add(from, to, { kind: "CatchUp", from: 1 });
    takers.get(source !== inner)(writer.take(), source);
    host.flush();
    return sent.splice(0);
  };
}

test("a host relays between its inner thread and other nodes", () => {
  const arrive = newHost();
  expect(arrive(inner, learner, second)).toEqual([{ endpoint: 2, from: learner, to: second }]);
  expect(arrive(2, second, learner)).toEqual([{ endpoint: inner, from: second, to: learner }]);
});

test("it relays nothing between two other nodes, or in the name of its inner thread", () => {
  const arrive = newHost();
  expect(arrive(2, second, third)).toEqual([]);
  expect(arrive(2, learner, third)).toEqual([]);
});
