import { Closed } from "@synod/calls/internal";
import { Host } from "@synod/driver";
import { addressOf, leaderAccess, roleOf, type Address } from "@synod/protocol";
import * as multi from "@synod/protocol/multi";
import { Replica } from "@synod/replica";
import { newKeyValueMachine } from "@synod/store";
import { MessagePortTransport, newPath } from "@synod/transports/message-port";
import { newCodec } from "@synod/wire";
import { setImmediate } from "node:timers";
import { expect, onTestFinished, test } from "vitest";
import { Connection, KeyValueClient, LocalClients } from "../src/internal.ts";

const proposer = addressOf("proposer", 1);
const clients = addressOf("client", 0);
const route = (address: Address): Address => (roleOf(address) === "client" ? clients : address);

/** One node, and the clients of this process, which may open any number of paths. */
function newProcess(): { readonly local: LocalClients; readonly paths: () => number; readonly sessions: () => number } {
  const replica = new Replica({ machine: newKeyValueMachine(), node: 1 });
  const transport = new MessagePortTransport();
  const codec = newCodec<multi.Message>(multi.layout);
  const later = (turn: () => void): void => void setImmediate(turn);
  const host = new Host<multi.Message>({ transport, codec, group: 0, checksum: false, route, later });
  const respond = (to: Address, reply: Uint8Array): void => host.send(proposer, to, { kind: "Response", reply });
  host.attach(proposer, {
    busy: false,
    turn: () => undefined,
    tick: () => undefined,
    post(from, message) {
      if (message.kind === "Request") replica.apply(replica.appliedSlot + 1, message.command, respond);
      if (message.kind === "Read") replica.query(from, message.query, respond);
    },
  });
  let paths = 0;
  const local = new LocalClients({
    endpoint: clients,
    layout: multi.layout,
    route,
    async open(all) {
      paths += 1;
      const [here, there] = newPath();
      transport.connect(all.endpoint, there);
      all.connect(proposer, here);
    },
  });
  onTestFinished(() => {
    local.close();
    transport.close();
  });
  return { local, paths: () => paths, sessions: () => replica.sessions.size };
}

test("all clients of a process share one path to each thread", async () => {
  const { local, paths, sessions } = newProcess();
  const newClient = (): KeyValueClient =>
    new KeyValueClient(local.join((place) => new Connection({ access: leaderAccess([1]), ...place })));
  const lasting = newClient();
  await lasting.put("visits", "");
  for (let round = 0; round < 10; round++) {
    await Promise.all(
      Array.from({ length: 10 }, async () => {
        using client = newClient();
        await client.append("visits", ".");
      }),
    );
  }
  expect((await lasting.get("visits"))?.length).toBe(100);
  expect(paths()).toBe(1);
  await expect.poll(sessions).toBe(1);
  local.close();
  await expect(lasting.get("visits")).rejects.toThrow(Closed);
  await expect(newClient().get("visits")).rejects.toThrow(Closed);
});
