/** Creates the load for a cluster, depending on the service of its protocol. */
import type { Cluster } from "@synod/cluster";
import { limits } from "@synod/protocol";
import { patient, type Asking, type ClusterWork } from "./asking.ts";
import type { Connect } from "./measure.ts";
import { askingStore } from "./store-load.ts";

/** The clients of a cluster. Each has one command under way. */
export interface ClusterLoad {
  /** The number of answered commands so far, including the warm-up. */
  readonly answered: number;
  /** Waits until the cluster accepts commands. */
  ready(): Promise<unknown>;
  /** @param failed called when a command fails */
  connect(failed: (reason: unknown) => void): Connect;
}

/** The default number of clients. One connection can have at most 1024 open transactions. */
export const usualClients = { store: 4096, values: 512, decrees: 512, transactions: 512 } as const;

/** With large values, fewer clients already fill the leader's queue. More would only wait, and take gigabytes of memory. */
export function defaultClients(service: keyof typeof usualClients, payloadBytes: number): number {
  return Math.min(usualClients[service], Math.ceil(limits.queueBytes / payloadBytes));
}

export function newClusterLoad(work: ClusterWork, cluster: Cluster): ClusterLoad {
  const { clients, payloadBytes } = work;
  const { ready, ask } = asking(cluster, work, "x".repeat(payloadBytes));
  let total = 0;
  return {
    get answered() {
      return total;
    },
    ready,
    connect: (failed) => (answered) => {
      // There is one handler for each client, created only once, so that the measurement does not include its creation.
      const handlers = Array.from({ length: clients }, (_, client) => () => {
        total += 1;
        answered(client);
      });
      return (client) => void ask(client).then(handlers[client], failed);
    },
  };
}

function asking(cluster: Cluster, work: ClusterWork, value: string): Asking {
  const { clients } = work;
  switch (cluster.options.plan.service) {
    case "store":
      return askingStore(cluster, work, value);
    case "transactions": {
      const client = cluster.transactions();
      // The keys of a transaction usually belong to two participants. No two clients write the same key. A client uses
      // a key again only after some time, because the participants may still hold its locks when the client gets the
      // answer.
      const keySets = 16;
      const rounds = new Map<number | string, number>();
      // A participant that was delayed for long may vote too late, so a transaction is tried again. This many failures
      // in a row are an error.
      const attempts = 10;
      const transact = async (number: number | string, attempt = 1): Promise<void> => {
        const transaction = await client.begin(patient);
        const round = (rounds.get(number) ?? 0) + 1;
        rounds.set(number, round);
        const keys = ["one", "other"].map((name) => `${name}-${number}-${round % keySets}`);
        for (const key of keys) await client.put(transaction, key, value, patient);
        if (await client.commit(transaction, patient)) return;
        if (attempt === attempts) throw new Error(`${attempts} attempts of a transaction were aborted`);
        await transact(number, attempt + 1);
      };
      return { ready: () => transact("first"), ask: transact };
    }
    case "values": {
      // One connection can have only one request under way, so there are several.
      const connections = Array.from({ length: Math.min(clients, 64) }, () => cluster.values());
      const ask = async (number: number): Promise<void> => {
        await connections[number % connections.length]?.put(`key-${number}`, value, patient);
      };
      return { ready: () => ask(0), ask };
    }
    case "decrees": {
      const client = cluster.decrees();
      let next = 0;
      // A decree is chosen only once, so each proposal uses a new name.
      return {
        ready: () => client.propose("decree", "value", patient),
        ask: () => client.propose(`decree-${(next += 1)}`, value, patient),
      };
    }
  }
}
