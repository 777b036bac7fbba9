/** The calls of the store. */
import * as Effect from "effect/Effect";
import * as Stream from "effect/Stream";
import type { Etcd3 } from "etcd3";
import { once } from "node:events";
import { setTimeout } from "node:timers/promises";
import { z } from "zod";
import type { Case } from "./case.ts";
import type { Synod } from "./contenders.ts";
import { drain, times, together } from "./meter.ts";

const { runPromise } = Effect;
const value = "v".repeat(100);
const user = { name: "Ada Lovelace", mail: "ada@example.com", visits: 17 };
const schema = z.object({ name: z.string(), mail: z.string(), visits: z.number() });
const raised = (count = "0"): string => String(Number(count) + 1);
const putsOf = (name: string, n: number) => ({
  success: times(n, (index) => ({ kind: "put", key: `${name}/${index}`, value }) as const),
});

const fill = ({ client }: Synod, n: number, name: string) =>
  together(n, (index) => client.collection(name, schema).put(`/${index}`, user));

function putTogether(client: Etcd3, keys: readonly string[], text: string): Promise<unknown> {
  const success = keys.map((key) => ({ request_put: { key: Buffer.from(key), value: Buffer.from(text) } }));
  return client.kv.txn({ success });
}

/** etcd allows 128 writes in a transaction. */
async function fillEtcd(client: Etcd3, n: number, name: string, text: string): Promise<void> {
  for (let at = 0; at < n; at += 100)
    await putTogether(
      client,
      times(100, (index) => `${name}/${at + index}`),
      text,
    );
}

export const storeCases: readonly Case[] = [
  {
    title: "a plain put, n callers",
    sizes: [1, 100],
    library: ({ meter, client }, n, name) => meter.load(n, (caller) => client.put(name + caller, value)),
    effect: ({ meter, effects }, n, name) => meter.load(n, (caller) => runPromise(effects.put(name + caller, value))),
    etcd: ({ meter, client }, n, name) =>
      meter.load(n, (caller) =>
        client
          .put(name + caller)
          .value(value)
          .exec(),
      ),
    command: ({ command }, n, name) => command(n, ["connect"], `put ${name} ${value}\n`.repeat(n)),
  },
  {
    title: "a put into a collection, n callers",
    sizes: [1, 100],
    library({ meter, client }, n, name) {
      const users = client.collection(name, schema);
      return meter.load(n, (caller) => users.put(String(caller), user));
    },
    effect({ meter, effects }, n, name) {
      const users = effects.collection(name, schema);
      return meter.load(n, (caller) => runPromise(users.put(String(caller), user)));
    },
  },
  {
    title: "a value in the list of a collection of n",
    sizes: [100, 10_000],
    async library(synod, n, name) {
      await fill(synod, n, name);
      return synod.meter.load(1, () => drain(synod.client.collection(name, schema).list()), n);
    },
    async effect(synod, n, name) {
      await fill(synod, n, name);
      return synod.meter.load(1, () => runPromise(Stream.runDrain(synod.effects.collection(name, schema).list())), n);
    },
    async etcd({ meter, client }, n, name) {
      await fillEtcd(client, n, name, JSON.stringify(user));
      return meter.load(1, () => client.getAll().prefix(name).json(), n);
    },
  },
  {
    title: "an `update` of one key, n callers",
    sizes: [1, 100],
    library: ({ meter, client }, n, name) => meter.load(n, () => client.update(name, raised)),
    effect: ({ meter, effects }, n, name) => meter.load(n, () => runPromise(effects.update(name, raised))),
  },
  {
    title: "a put in a transaction of n",
    sizes: [1, 100],
    library: ({ meter, client }, n, name) => meter.load(1, () => client.transact(putsOf(name, n)), n),
    effect: ({ meter, effects }, n, name) => meter.load(1, () => runPromise(effects.transact(putsOf(name, n))), n),
    etcd: ({ meter, client }, n, name) =>
      meter.load(
        1,
        () =>
          putTogether(
            client,
            times(n, (index) => `${name}/${index}`),
            value,
          ),
        n,
      ),
    command: ({ command }, n, name) => command(n, ["transact", JSON.stringify(putsOf(name, n))]),
  },
  {
    title: "a key that `atomically` reads and writes, of n",
    sizes: [1, 100],
    library({ meter, client }, n, name) {
      const change = () =>
        client.atomically((attempt) =>
          together(n, (index) => attempt.get(name + index).then(() => attempt.put(name + index, value))),
        );
      return meter.load(1, change, n);
    },
    etcd({ meter, client }, n, name) {
      const change = () =>
        client.stm({ isolation: 2 }).transact((attempt) =>
          together(n, (index) =>
            attempt.get(name + index).then(() =>
              attempt
                .put(name + index)
                .value(value)
                .exec(),
            ),
          ),
        );
      return meter.load(1, change, n);
    },
  },
  {
    title: "a key that expires, n callers",
    sizes: [1, 100],
    library({ meter, client }, n, name) {
      let keys = 0;
      return meter.load(n, () => client.put(name + keys++, value, { ttlMs: 100 }));
    },
    effect({ meter, effects }, n, name) {
      let keys = 0;
      return meter.load(n, () => runPromise(effects.put(name + keys++, value, { ttlMs: 100 })));
    },
    async etcd({ meter, client }, n, name) {
      let keys = 0;
      const cost = await meter.load(n, async () => {
        const { ID } = await client.leaseClient.leaseGrant({ TTL: 1 });
        await client
          .put(name + keys++)
          .value(value)
          .lease(ID);
      });
      // These end later, which must not count for the next case.
      while ((await client.getAll().prefix(name).count()) > 0) await setTimeout(100);
      return cost;
    },
  },
  {
    title: "a turn at one lock, n callers",
    sizes: [1, 100],
    library: ({ meter, client }, n, name) => meter.load(n, async () => (await client.lock(name)).release()),
    effect: ({ meter, effects }, n, name) => meter.load(n, () => runPromise(Effect.scoped(effects.lock(name)))),
    etcd: ({ meter, client }, n, name) =>
      meter.load(n, async () => (await client.election(name).campaign("").wait()).resign()),
    command: async ({ command }, n, name) => (n === 1 ? command(1, ["lock", name, "true"]) : undefined),
  },
  {
    title: "a turn at a semaphore of 3, n callers",
    sizes: [1, 100],
    library: ({ meter, client }, n, name) =>
      meter.load(n, async () => (await client.semaphore(name, { size: 3 })).release()),
    effect: ({ meter, effects }, n, name) =>
      meter.load(n, () => runPromise(Effect.scoped(effects.semaphore(name, { size: 3 })))),
  },
  {
    title: "an event for one of n watchers of a key",
    sizes: [1, 100],
    library: (synod, n, name) =>
      watched(
        synod,
        name,
        times(n, () => synod.client.watch(name)),
      ),
    effect: (synod, n, name) =>
      watched(
        synod,
        name,
        times(n, () => Stream.toAsyncIterable(synod.effects.watch(name))),
      ),
    async etcd({ meter, client }, n, name) {
      const watchers = await together(n, () => client.watch().key(name).create());
      const put = () => Promise.all([...watchers.map((each) => once(each, "put")), client.put(name).value(value)]);
      return meter.load(1, put, n).finally(() => Promise.all(watchers.map((each) => each.cancel())));
    },
  },
  {
    title: "a key with which a watch of n begins",
    sizes: [100, 10_000],
    async library(synod, n, name) {
      await fill(synod, n, name);
      const begin = async (left = n): Promise<void> => {
        for await (const _ of synod.client.watch(name)) if (--left === 0) return;
      };
      return synod.meter.load(1, () => begin(), n);
    },
    async effect(synod, n, name) {
      await fill(synod, n, name);
      return synod.meter.load(1, () => runPromise(Stream.runDrain(Stream.take(synod.effects.watch(name), n))), n);
    },
    command: (synod, n, name) => fill(synod, n, name).then(() => synod.command(n, ["watch", name, `--count=${n}`])),
  },
];

async function watched({ meter, client }: Synod, key: string, watches: readonly AsyncIterable<unknown>[]) {
  const readers = watches.map((watch) => watch[Symbol.asyncIterator]());
  const put = () => Promise.all([client.put(key, value), ...readers.map((reader) => reader.next())]);
  return meter.load(1, put, readers.length).finally(() => Promise.all(readers.map(async (each) => each.return?.())));
}

/** They run in this order, on stores that have nothing else. */
export const copyCases = (keys: number): readonly Case[] => [
  {
    title: "a key in an import of n",
    sizes: [keys],
    async command({ command, etcd }, n, name) {
      await fillEtcd(etcd.client, n, name, value);
      return command(n, ["import", "--from-etcd", etcd.endpoints.join()]);
    },
  },
  {
    title: "a key in a backup of n",
    sizes: [keys],
    library: ({ meter, cluster }, n) => meter.load(1, () => drain(cluster.snapshot()), n),
    etcd({ meter, client }, n) {
      const save = async (): Promise<unknown> => {
        const parts = await client.maintenance.snapshot();
        return new Promise((resolve, reject) =>
          parts
            .on("data", () => undefined)
            .on("error", reject)
            .on("end", () => resolve(undefined)),
        );
      };
      return meter.load(1, save, n);
    },
    command: ({ command }, n) => command(n, ["snapshot", "backup"]),
  },
  {
    title: "a key in a restore of n",
    sizes: [keys],
    command: ({ command }, n) => command(n, ["init", "--snapshot", "backup", "--dir", "restored"]),
  },
];
