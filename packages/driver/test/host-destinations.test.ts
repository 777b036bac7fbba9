import { addressOf } from "@synod/protocol";
import * as multi from "@synod/protocol/multi";
import { newTransportCounters } from "@synod/transports/internal";
import { newCodec } from "@synod/wire";
import { expect, test } from "vitest";
import { Host } from "../src/index.ts";

const here = addressOf("learner", 1);
const message: multi.Message = { kind: "Probe", round: 1 };

/** A host, and a turn of it; its transport reaches the clients below 100. */
function newHost() {
  let turn = (): void => undefined;
  const sent: number[] = [];
  const host = new Host<multi.Message>({
    transport: {
      send: (to) => to < addressOf("client", 100) && sent.push(to) > 0,
      receive: () => undefined,
      counters: newTransportCounters(),
      close: () => undefined,
    },
    codec: newCodec<multi.Message>(multi.layout),
    group: 0,
    checksum: false,
    route: (address) => address,
    later: (job) => (turn = job),
  });
  return { host, sent, turn: () => turn() };
}

test("a destination that cannot be reached keeps no buffer, however many there are", () => {
  const { host, sent, turn } = newHost();
  for (let client = 90; client < 1090; client++) host.send(here, addressOf("client", client), message);
  turn();
  expect(sent).toHaveLength(10);
  expect(host.destinations).toBe(10);
});

test.each<[string, (host: Host<multi.Message>) => void]>([
  [
    "single ticks",
    (host) => {
      for (let ticks = 0; ticks < 1000; ticks++) host.tick();
    },
  ],
  [
    "ticks that pass at once",
    (host) => {
      for (let ticks = 0; ticks < 1000; ticks += 10) host.pass(10);
    },
  ],
])("a client that has left does not keep its buffer for long, and gets a new one if it returns: %s", (_, wait) => {
  const { host, sent, turn } = newHost();
  for (let client = 1; client <= 50; client++) {
    host.send(here, addressOf("client", client), message);
    turn();
  }
  wait(host);
  expect(host.destinations).toBe(0);
  host.send(here, addressOf("client", 7), message);
  // What waits is not given up.
  wait(host);
  turn();
  expect(sent).toHaveLength(51);
});

test("large answers to many clients leave at once and keep no buffers, and later messages follow them", () => {
  const { host, sent, turn } = newHost();
  const large = { kind: "Response", reply: new Uint8Array(100_000) } as const;
  for (let client = 1; client <= 90; client++) host.send(here, addressOf("client", client), large);
  expect([sent.length, host.destinations]).toEqual([74, 16]);
  host.send(here, addressOf("client", 90), message);
  turn();
  expect([sent.length, new Set(sent).size]).toEqual([91, 90]);
});
