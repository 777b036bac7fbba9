/** Clients that keep leases alive, for the keys of other clients or for a lock, and then revoke them or let them expire. */
import { setTimeout as pause } from "node:timers/promises";
import { until } from "../../until.ts";
import { EtcdClient } from "../client/client.ts";
import { judgedKeys, lockKey } from "../history.ts";
import type { EtcdContext } from "./context.ts";
import { keys } from "./keys.ts";

const sharedLeases = 4;
const lockName = `${judgedKeys.key}lock`;

export function shareLeases(context: EtcdContext): Promise<void> {
  const { randomness, leases, name, last } = context;
  return withLeases(context, async (client, lease) => {
    leases.push(lease);
    leases.splice(0, leases.length - sharedLeases);
    // Other clients soon write their keys again. This one remains until the lease ends.
    const key = `${judgedKeys.key}leased/${lease}`;
    if (randomness.chance(0.8))
      await client.run({ kind: "put", key, value: name, lease, keepValue: false, keepLease: false });
    for (let left = randomness.integer(0, 8); left > 0 && !last.aborted; left--) {
      await pause(randomness.integer(0, 1000));
      await client.ask({ kind: randomness.pick(["renew", "renew", "timeToLive"] as const), lease });
    }
  });
}

/** The holder of the lock writes only if it still has the lock. */
export function takeLocks(context: EtcdContext): Promise<void> {
  const { randomness, name } = context;
  return withLeases(context, async (client, lease) => {
    const request = { kind: "lock", name: lockName, lease } as const;
    if ((await client.ask(request, { deadlineMs: 6000 })).kind !== "answered") return;
    const key = lockKey(request);
    for (let left = randomness.integer(0, 3); left > 0; left--) {
      const value = `${name}.${lease}.${left};`;
      await client.run({
        kind: "transaction",
        compare: [{ key, target: "lease", is: "equal", operand: lease }],
        success: [{ kind: "put", key: randomness.pick(keys), value, lease: 0n, keepValue: false, keepLease: false }],
        failure: [],
      });
      await client.ask({ kind: "renew", lease });
      await pause(randomness.integer(0, 200));
    }
    if (randomness.chance(0.8)) await client.ask({ kind: "unlock", key });
  });
}

/** Uses one lease after another. Each of them must end. */
async function withLeases(
  context: EtcdContext,
  use: (client: EtcdClient, lease: bigint) => Promise<void>,
): Promise<void> {
  const { randomness, last, stop } = context;
  using client = new EtcdClient(context, "writer");
  while (!last.aborted) {
    const lease = BigInt(randomness.integer(2 ** 30, 2 ** 31)) * 2n ** 31n + BigInt(randomness.integer(0, 2 ** 31));
    if ((await client.ask({ kind: "grant", lease, ttlSeconds: randomness.integer(2, 4) })).kind !== "answered")
      continue;
    await use(client, lease);
    if (randomness.chance(0.6)) await client.ask({ kind: "revoke", lease });
    await until(
      `lease ${lease} to end`,
      async () => (await client.ask({ kind: "timeToLive", lease })).kind === "refused",
      stop,
    );
  }
}
