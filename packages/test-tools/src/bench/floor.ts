/**
 * The lower bound for this machine: the same bytes on the same route (client, proposer, three acceptors, three learners
 * that apply, client), through plain message ports and as many threads, without a protocol. Acceptors only call
 * fdatasync, if the cluster is durable. The results of a cluster are compared with this.
 */
import { routes, type Placement } from "@synod/actors/internal";
import { addressOf, type Address } from "@synod/protocol";
import { encodePut } from "@synod/store";
import { ByteWriter } from "@synod/wire";
import * as Effect from "effect/Effect";
import type * as Scope from "effect/Scope";
import { once } from "node:events";
import { MessageChannel, Worker, type MessagePort } from "node:worker_threads";
import type { Connect, Load } from "./measure.ts";

/** The stages of the route that one thread runs, and the ports between them. */
export interface FloorSettings {
  /** The stages in their order: one, all of a node, or all of the cluster. */
  readonly stages: readonly FloorStage[];
}

export type FloorStage =
  | { readonly kind: "proposer"; readonly input: MessagePort; readonly outputs: readonly FloorLink[] }
  | {
      readonly kind: "acceptor";
      readonly input: FloorLink;
      /** The file for appending and syncing; undefined if nothing is stored. */
      readonly file: string | undefined;
      readonly output: FloorLink;
    }
  | { readonly kind: "learner"; readonly input: FloorLink; readonly output: MessagePort | undefined }
  | { readonly kind: "idle" };

/** A port to another thread, or the number of a stage in the same one. */
export type FloorLink = MessagePort | number;

const roles = ["proposer", "acceptor", "learner"] as const;

/** How many batches a client has under way at the same time. */
const batchesUnderWay = 4;

export interface FloorOptions extends Load {
  readonly nodes: number;
  readonly placement: Placement;
  /** The folder for the acceptors' files; undefined to store nothing. */
  readonly folder: string | undefined;
}

/** Starts the threads of the floor. They end when the scope closes. */
export const startFloor = Effect.fnUntraced(function* (
  options: FloorOptions,
): Effect.fn.Return<Connect, never, Scope.Scope> {
  const request = new MessageChannel();
  const response = new MessageChannel();
  const plans = plan(options, request.port2, response.port2);
  yield* Effect.forEach(
    plans,
    (stages) =>
      Effect.acquireRelease(
        Effect.promise(() => startThread(stages)),
        end,
      ),
    {
      concurrency: "unbounded",
    },
  );
  yield* Effect.addFinalizer(() =>
    Effect.sync(() => {
      request.port1.close();
      response.port1.close();
    }),
  );
  return newFloorClient(options, request.port1, response.port1);
});

async function startThread(stages: readonly FloorStage[]): Promise<Worker> {
  const settings: FloorSettings = { stages };
  const script = new URL(`./floor-worker${import.meta.url.endsWith(".ts") ? ".ts" : ".js"}`, import.meta.url);
  const worker = new Worker(script, { workerData: settings, transferList: [...portsOf(stages)] });
  await once(worker, "message");
  return worker;
}

function end(worker: Worker): Effect.Effect<number> {
  return Effect.promise(() => worker.terminate());
}

/**
 * Sends the requests of one turn as a batch, and reports which client got its answer. Unlike a real client, it has no
 * sessions, promises or retries.
 */
function newFloorClient(options: FloorOptions, request: MessagePort, response: MessagePort): Connect {
  const value = "x".repeat(options.payloadBytes);
  const keys = Array.from({ length: options.clients }, (_, client) => `key-${client}`);
  const writer = new ByteWriter(1024);
  let clients: number[] = [];
  const underWay: number[][] = [];
  let scheduled = false;
  return (answered) => {
    response.removeAllListeners("message");
    const flush = (): void => {
      scheduled = false;
      if (clients.length === 0 || underWay.length >= batchesUnderWay) return;
      const bytes = writer.take(writer.length + 64);
      underWay.push(clients);
      clients = [];
      request.postMessage(bytes, [bytes.buffer]);
    };
    response.on("message", (replies: Uint8Array) => {
      for (const client of underWay.shift() ?? []) answered(client);
      if (replies.length === 0) throw new Error("a reply of the floor is missing");
      flush();
    });
    return (client) => {
      const start = writer.length;
      writer.u32(0);
      encodePut(writer, keys[client] ?? "", value);
      writer.setU32(start, writer.length - start - 4);
      clients.push(client);
      if (scheduled) return;
      scheduled = true;
      setImmediate(flush);
    };
  };
}

/** Divides the stages among threads: as many threads as the cluster has. */
function plan({ nodes, placement, folder }: FloorOptions, request: MessagePort, response: MessagePort): FloorStage[][] {
  const numbers = Array.from({ length: nodes }, (_, index) => index + 1);
  const addresses = numbers.flatMap((node) => roles.map((role) => addressOf(role, node)));
  const threads = Map.groupBy(addresses, routes[placement]);
  /** The two ends of a link: for the sender, and for the receiver. */
  const link = (from: Address, to: Address): readonly [FloorLink, FloorLink] => {
    const place = threads.get(routes[placement](from))?.indexOf(to) ?? -1;
    if (place >= 0) return [place, place];
    const { port1, port2 } = new MessageChannel();
    return [port1, port2];
  };
  const leader = addressOf("proposer", 1);
  const outputs: FloorLink[] = [];
  const stages = new Map<Address, FloorStage>([[leader, { kind: "proposer", input: request, outputs }]]);
  for (const node of numbers) {
    const acceptor = addressOf("acceptor", node);
    const learner = addressOf("learner", node);
    const [toAcceptor, input] = link(leader, acceptor);
    const [output, fromAcceptor] = link(acceptor, learner);
    outputs.push(toAcceptor);
    stages.set(acceptor, { kind: "acceptor", input, output, file: folder && `${folder}/floor-${node}` });
    stages.set(learner, { kind: "learner", input: fromAcceptor, output: node === 1 ? response : undefined });
  }
  return Array.from(threads.values(), (each) => each.map((address) => stages.get(address) ?? { kind: "idle" }));
}

function* portsOf(stages: readonly FloorStage[]): Iterable<MessagePort> {
  for (const stage of stages) {
    if (stage.kind === "idle") continue;
    const links: readonly (FloorLink | undefined)[] =
      stage.kind === "proposer" ? [stage.input, ...stage.outputs] : [stage.input, stage.output];
    for (const link of links) if (link !== undefined && typeof link !== "number") yield link;
  }
}
