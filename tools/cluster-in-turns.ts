/**
 * Three nodes of Multi-Paxos and a client that take turns in one thread, so that a busy machine does not change the
 * counts. Their roles, hosts, rings and logs are those of a cluster with one thread for each node. Time passes only
 * when `tick` is called.
 */
import { clientsEndpoint, endpointOf, loadProtocol, routes, type AnyMessage } from "@synod/actors/internal";
import { Connection, KeyValueClient } from "@synod/client";
import { Host } from "@synod/driver";
import { addressOf, tickMilliseconds } from "@synod/protocol";
import { MemoryLog, MemorySnapshots, newMemoryLogArea, newMemorySnapshotArea, type Log } from "@synod/storage";
import { changeBuffers } from "@synod/storage/internal";
import { newStore } from "@synod/store";
import type { Endpoint } from "@synod/transports";
import { MessagePortTransport, newPath } from "@synod/transports/message-port";
import { newCodec } from "@synod/wire";

/** The parts of a node's thread, or of the clients' thread. */
interface Place {
  readonly endpoint: Endpoint;
  readonly transport: MessagePortTransport;
  readonly host: Host<AnyMessage>;
  due: (() => void)[];
}

export interface ClusterInTurns {
  readonly client: KeyValueClient;
  /** All places read their frames and take their turns. */
  readonly takeTurns: () => void;
  readonly tick: () => void;
  /** Takes turns until a call has its answer. */
  readonly finish: (call: Promise<unknown>) => Promise<void>;
}

/**
 * Frames that are too large for a ring arrive through the event loop. After this many turns without an answer, the
 * event loop gets a turn.
 */
const turnsWithoutLoop = 50;

/** @param newLog creates the log of a role; by default in memory */
export async function newClusterInTurns(
  newLog: (owner: string) => Log = () => {
    const area = newMemoryLogArea();
    return new MemoryLog(area, (change) => changeBuffers(area.buffers, change));
  },
): Promise<ClusterInTurns> {
  const protocol = await loadProtocol("multi");
  const plan = protocol.plan({ nodes: 3, quorums: undefined, learning: undefined });
  const timers = new Set<() => void>();
  let now = 0;

  function newPlace(endpoint: Endpoint): Place {
    const transport = new MessagePortTransport();
    const host = new Host<AnyMessage>({
      transport,
      codec: newCodec(plan.layout),
      group: 0,
      checksum: false,
      lends: true,
      route: routes.node,
      later: (turn) => place.due.push(turn),
    });
    const place: Place = { endpoint, transport, host, due: [] };
    return place;
  }

  function newNode(node: number): Place {
    const place = newPlace(endpointOf(addressOf("proposer", node), "node"));
    for (const role of ["proposer", "acceptor", "learner"] as const) {
      const ground = {
        node,
        random: () => node / 4,
        clock: () => now / tickMilliseconds,
        newMachine: newStore,
        openSnapshots: () => new MemorySnapshots(newMemorySnapshotArea()),
        snapshotBytes: Infinity,
        later: (job: () => void) => void place.due.push(job),
        refused: fail,
        machineFailed: fail,
        removed: () => undefined,
        clockApart: () => undefined,
      };
      const surroundings = {
        address: addressOf(role, node),
        host: place.host,
        codec: newCodec<AnyMessage>(plan.layout),
        log: newLog(`node ${node} ${role}`),
        segmentBytes: Infinity,
        failed: fail,
      };
      protocol.newActor(role, plan.configuration, ground, surroundings).start();
    }
    return place;
  }

  const nodes = [1, 2, 3].map(newNode);
  const clients = newPlace(clientsEndpoint);
  const places = [...nodes, clients];
  for (const [index, one] of places.entries()) {
    for (const other of places.slice(index + 1)) {
      const [here, there] = newPath();
      one.transport.connect(other.endpoint, here);
      other.transport.connect(one.endpoint, there);
    }
  }

  const connection = new Connection({
    client: 1,
    layout: plan.layout,
    route: routes.node,
    host: clients.host,
    access: plan.access,
    time: {
      now: () => now,
      every(_, run) {
        timers.add(run);
        return () => void timers.delete(run);
      },
    },
    closed: () => undefined,
  });
  const client = new KeyValueClient(connection);
  connection.start();

  function takeTurns(): void {
    for (const place of places) {
      place.transport.rest(0);
      const { due } = place;
      place.due = [];
      for (const turn of due) turn();
    }
  }

  function tick(): void {
    now += tickMilliseconds;
    for (const { host } of nodes) host.tick();
    for (const run of timers) run();
  }

  async function finish(call: Promise<unknown>, ticking = false): Promise<void> {
    let answered = false;
    void call.then(() => (answered = true));
    for (let turns = 0; !answered; turns++) {
      if (turns > 10_000) throw new Error("a call was not answered");
      if (ticking) tick();
      takeTurns();
      await (turns < turnsWithoutLoop ? Promise.resolve() : new Promise(setImmediate));
    }
  }

  // Let time pass until there is a leader.
  await finish(client.put("ready", ""), true);
  return { client, takeTurns, tick, finish };
}

function fail(failure: Error): never {
  throw failure;
}
