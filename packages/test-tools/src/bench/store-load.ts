/** Creates the load for a key-value store or the machines and workflows beside it. */
import type { KeyValueClient } from "@synod/client";
import type { Cluster } from "@synod/cluster";
import { patient, type Ask, type Asking, type ClusterWork, type Operation } from "./asking.ts";
import { banks } from "./bank.ts";

export function askingStore(cluster: Cluster, work: ClusterWork, value: string): Asking {
  const { clients, operation, keys: keyCount, senders } = work;
  if (operation === "command" || operation === "table") return transferring(cluster, operation, keyCount);
  if (operation === "workflow") return running(cluster, clients, value);
  if (operation === "send") return sending(cluster, value, senders);
  const client = cluster.client();
  const keys = Array.from({ length: keyCount ?? clients }, (_, number) => `key-${number}`);
  const put: Ask = (number) => client.put(keys[number] ?? "", value, patient);
  return {
    async ready() {
      await client.put("key", "value", patient);
      // The store is filled before the measurement, so that reads find values and the state has its full size.
      if (keyCount !== undefined || operation !== "put") await fill(keys.length, put);
    },
    ask: overKeys(keys.length, clients, asks(client, operation, keys, put)),
  };
}

/** Each command moves a cent between two random accounts. */
function transferring(cluster: Cluster, bank: keyof typeof banks, accounts = 10_000): Asking {
  const client = bank === "table" ? cluster.clientOf(banks.table) : cluster.clientOf(banks.command);
  const anyAccount = (): number => Math.floor(Math.random() * accounts);
  const openedAtOnce = 5000;
  return {
    async ready() {
      for (let first = 0; first < accounts; first += openedAtOnce)
        await client.open({ first, count: Math.min(openedAtOnce, accounts - first) }, patient);
    },
    ask: () => client.transfer({ from: anyAccount(), to: anyAccount(), cents: 1 }, patient),
  };
}

/** Each command is a run of three empty steps, from its start to its result. */
function running(cluster: Cluster, clients: number, input: string): Asking {
  const workflow = cluster.workflow(
    "bench",
    async (run, _: string) => {
      for (const name of ["one", "two", "three"]) await run.step(name, () => undefined);
    },
    // Ended runs would fill the quota in a long measurement.
    { concurrency: Math.min(clients, 10_000), keepMs: 30_000 },
  );
  const ask = async (): Promise<void> => (await workflow.start(input, patient)).result();
  return { ready: ask, ask };
}

/** Each client sends through one of the members, and gets its answer when all members have its message. */
function sending(cluster: Cluster, message: string, senders?: number): Asking {
  const members = cluster.options.plan.access.nodes.slice(0, senders).map((node) => cluster.multicast(node));
  const ask: Ask = async (client) => members[client % members.length]?.send(message, patient);
  return { ready: () => Promise.all(members.map((_, index) => ask(index))), ask };
}

/** How old the answer to a `stale-get` may be, in milliseconds, and the number of reads per write in `mixed`. */
const staleMs = 1000;
const mixedReads = 9;

function asks(
  client: KeyValueClient,
  operation: Exclude<Operation, "command" | "table" | "workflow" | "send">,
  keys: readonly string[],
  put: Ask,
): Ask {
  const get: Ask = (number) => client.get(keys[number] ?? "", patient);
  switch (operation) {
    case "put":
      return put;
    case "get":
      return get;
    case "stale-get":
      return (number) => client.get(keys[number] ?? "", { ...patient, staleMs });
    case "mixed": {
      let asked = 0;
      return (number) => ((asked += 1) % (mixedReads + 1) === 0 ? put(number) : get(number));
    }
  }
}

/**
 * With one key per client or fewer, each client always uses the same key. With more keys, each client has several and
 * uses them in turns.
 */
function overKeys(keys: number, clients: number, ask: Ask): Ask {
  if (keys <= clients) return (client) => ask(client % keys);
  const rounds = new Uint32Array(clients);
  return (client) => {
    const round = rounds[client] ?? 0;
    const key = client + round * clients;
    rounds[client] = key + clients < keys ? round + 1 : 0;
    return ask(key);
  };
}

/** Puts every key once. */
async function fill(keys: number, put: Ask): Promise<void> {
  const underWay = 1024;
  for (let first = 0; first < keys; first += underWay) {
    await Promise.all(Array.from({ length: Math.min(underWay, keys - first) }, (_, number) => put(first + number)));
  }
}
