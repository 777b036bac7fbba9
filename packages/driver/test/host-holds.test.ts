import { addressOf } from "@synod/protocol";
import * as multi from "@synod/protocol/multi";
import { newTransportCounters } from "@synod/transports/internal";
import { newCodec, readFrame } from "@synod/wire";
import { expect, test } from "vitest";
import { Host } from "../src/index.ts";

const here = addressOf("proposer", 1);
const there = addressOf("acceptor", 2);
const codec = newCodec<multi.Message>(multi.layout);
const accept: multi.Message = { kind: "Accept", ballot: 1, slot: 1, commitPoint: 0, value: Uint8Array.of(1) };
const probe: multi.Message = { kind: "Probe", round: 1 };

/** A host that holds back Accepts. `frames` has the kinds of the messages in each frame that has left. */
function newHost() {
  const frames: string[][] = [];
  const send = (_: number, frame: Uint8Array): boolean => {
    const kinds: string[] = [];
    readFrame(codec, frame, { requireChecksum: true }, (_from, _to, { kind }) => kinds.push(kind));
    return frames.push(kinds) > 0;
  };
  const host = new Host<multi.Message>({
    transport: { send, receive: () => undefined, counters: newTransportCounters(), close: () => undefined },
    codec,
    group: 0,
    checksum: true,
    route: (address) => address,
    holds: ({ kind }) => kind === "Accept",
    later: () => undefined,
  });
  const turn = (message: multi.Message, mayWait: boolean): void => {
    host.send(here, there, message, mayWait);
    host.flush();
  };
  return { host, frames, turn };
}

test("held messages leave together at the next tick, which the host does not sleep through", () => {
  const { host, frames, turn } = newHost();
  turn(accept, true);
  turn(accept, true);
  expect([frames, host.quietTicks]).toEqual([[], 0]);
  host.tick();
  expect([frames, host.quietTicks]).toEqual([[["Accept", "Accept"]], Infinity]);
});

test.each([
  [accept, false],
  [probe, true],
])("they leave at once with a message that is not held: %j, %s", (message, mayWait) => {
  const { host, frames, turn } = newHost();
  turn(accept, true);
  turn(message, mayWait);
  host.tick();
  expect(frames).toEqual([["Accept", message.kind]]);
});
