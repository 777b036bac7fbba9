/**
 * The smallest cluster for testing a connection: a replica behind a message port, which applies every request.
 */
import { realTime, type Time } from "@synod/calls/internal";
import { StoreWithMachines, timeEntryFor } from "@synod/node-state/internal";
import { addressOf, leaderAccess } from "@synod/protocol";
import * as multi from "@synod/protocol/multi";
import { Replica, type StateMachine } from "@synod/replica/internal";
import { newStore, encodeStatus, lockCalls, readLockReply, readStatus, type LockReply } from "@synod/store/internal";
import { ByteReader, ByteWriter } from "@synod/wire";
import { vi } from "vitest";
import { Connection } from "../src/index.ts";
import { scriptedNodes, type ScriptedOptions } from "./scripted-nodes.ts";

/** A connection to a node, and functions that control the node. @param wallClock null for a node that writes no time to its log */
export function connectToOneNode(
  time: Time = realTime,
  machine: StateMachine = new StoreWithMachines(newStore()),
  generation?: () => number,
  wallClock: (() => number) | null = Date.now,
): {
  readonly machine: StateMachine;
  readonly replica: Replica;
  /** Applies and returns the commands that a leader would propose now. */
  readonly runDue: () => Uint8Array | undefined;
  readonly connection: Connection;
  readonly closeNode: () => void;
  /** While it is down, the node neither hears nor answers. */
  readonly setDown: (isDown: boolean) => void;
} {
  let isDown = false;
  let respond: Parameters<Replica["apply"]>[2] = () => undefined;
  const replica = new Replica({ machine, node: 1 });
  const apply = (entry: Uint8Array | undefined): Uint8Array | undefined => {
    if (entry !== undefined) replica.apply(replica.appliedSlot + 1, entry, respond);
    return entry;
  };
  const node: ScriptedOptions<multi.Message> = {
    layout: multi.layout,
    addresses: [addressOf("proposer", 1)],
    time,
    take(_to, message, answer) {
      if (isDown) return;
      respond = (_client, reply) => void (isDown || answer({ kind: "Response", reply }));
      if (message.kind === "Request") {
        apply(wallClock === null ? undefined : timeEntryFor(message.command, addressOf("proposer", 1), { wallClock }));
        apply(message.command);
      }
      if (message.kind === "Read") replica.query(addressOf("client", 1), message.query, respond);
    },
  };
  const { client, close } = scriptedNodes(
    node,
    (place) => new Connection({ access: leaderAccess([1]), generation, ...place }),
  );
  const runDue = () => apply(replica.due(time.now()));
  return { machine, replica, runDue, connection: client, closeNode: close, setDown: (down) => void (isDown = down) };
}

/** The size of the keys, leases and locks of a store. */
export function sizeOf(machine: StateMachine): number {
  const query = new ByteWriter();
  const reply = new ByteWriter();
  encodeStatus(query);
  machine.query(new ByteReader(query.view()), reply);
  return readStatus(new ByteReader(reply.view())).sizeBytes;
}

let deadPlaces = 0;

/** Asks for a lock as a client that dies at once. */
export function leaveDeadPlace({ session }: Connection, name: string, ttlMs: number): Promise<LockReply> {
  const terms = { id: (deadPlaces += 1), size: 1, ttlMs, holder: "gone" };
  return session.command(lockCalls.take(new TextEncoder().encode(name), terms), readLockReply);
}

/** The next command takes effect, but fails with this error. */
export function loseNextAnswer({ session }: Connection, failure: Error): void {
  const submit = session.submitCommand.bind(session);
  vi.spyOn(session, "submitCommand").mockImplementationOnce((encode, decode, _resolve, reject, options) =>
    submit(encode, decode, () => reject(failure), reject, options),
  );
}
