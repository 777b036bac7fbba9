import {
  MemoryNetwork,
  MessagePortTransport,
  newPath,
  WebPortTransport,
  type Endpoint,
  type Transport,
} from "@synod/transports";
import { transportCompliance, type TransportHarness } from "@synod/transports/compliance";
import { setImmediate } from "node:timers/promises";
import { describe, expect, test } from "vitest";
import { brokenTransports } from "./broken.ts";

const pathBytes = 1024 * 1024;
const turn = () => setImmediate<void>(undefined);

const memory: TransportHarness = {
  pathBytes,
  turn,
  connect(endpoints) {
    const network = new MemoryNetwork({ pathBytes });
    return Promise.resolve(new Map(endpoints.map((endpoint) => [endpoint, network.endpoint(endpoint)])));
  },
};

const messagePort = (by: "memory" | "port"): TransportHarness => ({
  pathBytes,
  turn,
  connect(endpoints) {
    const transports = endpoints.map((endpoint) => [endpoint, new MessagePortTransport({ pathBytes })] as const);
    for (const [here, transport] of transports) {
      for (const [there, peer] of transports) {
        if (there <= here) continue;
        const [end, otherEnd] = newPath({ by });
        transport.connect(there, end);
        peer.connect(here, otherEnd);
      }
    }
    return Promise.resolve(new Map(transports));
  },
});

const webPort: TransportHarness = {
  pathBytes,
  turn,
  connect(endpoints) {
    const transports = new Map(endpoints.map((endpoint) => [endpoint, new WebPortTransport({ pathBytes })]));
    for (const [here, transport] of transports) {
      for (const [there, peer] of transports) {
        if (there <= here) continue;
        const { port1, port2 } = new MessageChannel();
        transport.connect(there, port1);
        peer.connect(here, port2);
      }
    }
    return Promise.resolve(transports);
  },
};

describe.each([
  ["memory", memory],
  ["web port", webPort],
  ["message port", messagePort("port")],
  ["shared memory", messagePort("memory")],
])("%s", (_, harness) => {
  for (const { name, run } of transportCompliance) test(name, () => run(harness));
});

/** The names of the cases that a transport fails. */
async function failures(connect: (endpoints: readonly Endpoint[]) => ReadonlyMap<Endpoint, Transport>) {
  const harness: TransportHarness = { pathBytes, turn, connect: (endpoints) => Promise.resolve(connect(endpoints)) };
  const failed: string[] = [];
  for (const { name, run } of transportCompliance) {
    await run(harness).catch(() => failed.push(name));
  }
  return failed;
}

describe("the suite refuses a transport that", () => {
  test.each(brokenTransports)("$flaw", async ({ connect, caught }) => {
    expect(await failures((endpoints) => connect(endpoints, pathBytes))).toContain(caught);
  });

  test("every case is needed to catch some flaw", () => {
    const caught = new Set(brokenTransports.map((broken) => broken.caught));
    expect(transportCompliance.map(({ name }) => name).filter((name) => !caught.has(name))).toEqual([]);
  });
});

test("a web port accepts a large frame after a small one that the receiver has not reported", async () => {
  const ends = await webPort.connect([1, 2]);
  const arrived = new Promise((resolve) => ends.get(2)?.receive(resolve));
  ends.get(1)?.send(2, new Uint8Array(200_000));
  await arrived;
  expect([900_000, 900_000].map((sizeBytes) => ends.get(1)?.send(2, new Uint8Array(sizeBytes)))).toEqual([true, false]);
  for (const end of ends.values()) end.close();
});
