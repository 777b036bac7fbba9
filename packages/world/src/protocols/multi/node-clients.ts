/** Connects clients to the servers of separate nodes. A client stays with a node until that ends or is silent, as one of etcd does. */
import { Timeout } from "@synod/calls/internal";
import { addressOf, nodeOf, type Access, type Address } from "@synod/protocol";
import { microsecondsPerMillisecond } from "../../base/clock.ts";
import type { Calls, Life, CallerSurroundings, Setting } from "../../protocol.ts";
import type { Behind } from "../stores/replicas.ts";
import { NodeServer, type NodeServerOptions } from "./node-server.ts";

/** The probability that a client lets a node make its calls. */
const chance = 0.6;
/** How long a client waits for a node. The call then stays in the session of the node. */
const patienceMs = 2000;

/** A running server, and for each unanswered call a function that gives it up. */
interface Running {
  readonly server: NodeServer;
  readonly calls: Set<() => void>;
}

export class NodeServers {
  readonly #setting: Setting;
  readonly #access: () => Access;
  readonly #newServer: (options: NodeServerOptions) => NodeServer;
  readonly #running = new Map<number, Running>();
  /** In a mild run every call must succeed, but a call ends with its node. */
  readonly #isUsed: boolean;

  constructor(
    setting: Setting,
    access: () => Access,
    newServer = (options: NodeServerOptions) => new NodeServer(options),
  ) {
    this.#setting = setting;
    this.#access = access;
    this.#newServer = newServer;
    const { separateNodes, isMild, machine, workload } = setting;
    this.#isUsed = separateNodes && !isMild && machine === undefined && workload === undefined;
  }

  /** Starts the server of a learner that starts, and returns the options of its replication. */
  serving<Message, Entry>(options: Behind<Message, Entry>, life: Life): Behind<Message, Entry> {
    if (!this.#isUsed) return options;
    const node = nodeOf(life.address);
    const server = this.#newServer({ setting: this.#setting, life, access: this.#access(), replica: options.replica });
    const calls = new Set<() => void>();
    this.#running.set(node, { server, calls });
    life.atEnd(() => {
      this.#running.delete(node);
      for (const giveUp of calls) giveUp();
    });
    return { ...options, mayExtendLog: true, applied: () => server.applied() };
  }

  /** Draws whether a client lets a node make its calls. */
  offeredTo<Message>(surroundings: CallerSurroundings<Message>): CallerSurroundings<Message> {
    const randomness = this.#setting.randomness.stream("through-node", surroundings.address);
    if (!this.#isUsed || !randomness.chance(chance)) return surroundings;
    let choice = randomness.integer(0, 59);
    let chosen: Running | undefined;
    const through =
      (method: keyof Calls): Calls["submitCommand"] =>
      (encode, decode, resolve, reject, options) => {
        const all = [...this.#running.values()];
        if (chosen === undefined || !all.includes(chosen)) chosen = all[choice++ % all.length];
        const asked = chosen;
        const calls = asked?.calls ?? new Set();
        const giveUp = (): void => {
          if (!calls.delete(giveUp)) return;
          if (chosen === asked) chosen = undefined;
          reject(new Timeout({ afterMs: patienceMs, reason: "the node has ended or is silent" }));
        };
        asked?.server[method](
          encode,
          decode,
          (answer) => void (calls.delete(giveUp) && resolve(answer)),
          (error) => void (calls.delete(giveUp) && reject(error)),
          options,
        );
        calls.add(giveUp);
        surroundings.after(patienceMs * microsecondsPerMillisecond, giveUp);
      };
    return {
      ...surroundings,
      throughNode: { submitCommand: through("submitCommand"), submitQuery: through("submitQuery") },
    };
  }

  /** A member that hears the leader must settle all its calls, although their clients may have gone to other nodes. */
  unsettled(members: readonly number[], isUp: (address: Address) => boolean): string | undefined {
    const waits = (node: number): boolean => (this.#running.get(node)?.server.session.outstanding ?? 0) > 0;
    const waiting = members.find((node) => waits(node) && isUp(addressOf("learner", node)));
    return waiting === undefined ? undefined : `the session of node ${waiting} waits for an answer`;
  }
}
