/**
 * The smallest cluster for testing a connection: a replica behind a message port, which applies every request.
 */
import { addressOf, leaderAccess } from "@synod/protocol";
import * as multi from "@synod/protocol/multi";
import { newStore, Replica, type StateMachine } from "@synod/machines";
import { Connection } from "../src/index.ts";
import { realTime, type Time } from "../src/base/time.ts";
import { scriptedNodes, type ScriptedOptions } from "./scripted-nodes.ts";

/** A connection to a node, and a function that ends the node. */
export function connectToOneNode(
  time: Time = realTime,
  machine: StateMachine = newStore(),
  generation?: () => number,
): {
  readonly connection: Connection;
  readonly closeNode: () => void;
  /** While it is down, the node neither hears nor answers. */
  readonly setDown: (isDown: boolean) => void;
} {
  let isDown = false;
  const replica = new Replica({ machine, node: 1 });
  const node: ScriptedOptions<multi.Message> = {
    layout: multi.layout,
    addresses: [addressOf("proposer", 1)],
    time,
    take(_to, message, answer) {
      if (isDown) return;
      const respond = (_client: number, reply: Uint8Array): void =>
        void (isDown || answer({ kind: "Response", reply }));
      if (message.kind === "Request") replica.apply(replica.appliedSlot + 1, message.command, respond);
      if (message.kind === "Read") replica.query(addressOf("client", 1), message.query, respond);
    },
  };
  const { client, close } = scriptedNodes(
    node,
    (place) => new Connection({ access: leaderAccess([1]), generation, ...place }),
  );
  return { connection: client, closeNode: close, setDown: (down) => void (isDown = down) };
}
