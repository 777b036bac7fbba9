import { testCluster } from "@synod/client/testing";
import { defineMachine, DuplicateKey, table } from "@synod/machines";
import { expect, test } from "vitest";

const orders = table<{ id: string; status: string }>()({ key: "id", indexes: { byStatus: ["status"] } });
const shop = defineMachine(import.meta, {
  name: "shop",
  version: 1,
  tables: { orders },
  commands: {
    place(state, id: string, { after }) {
      state.orders.insert({ id, status: "new" });
      after(1000).expire(id);
    },
    expire: (state, id: string) => state.orders.update(id, { status: "expired" }),
  },
  queries: { open: (state) => state.orders.byStatus.count(["new"]) },
});

test("a subscriber sees the rows that commands and timers write", async () => {
  await using cluster = testCluster({ machines: [shop] });
  const client = cluster.clientOf(shop);
  const counts = client.open.subscribe()[Symbol.asyncIterator]();
  expect((await counts.next()).value).toBe(0);
  await client.place("a");
  await expect(client.place("a")).rejects.toThrow(DuplicateKey);
  expect((await counts.next()).value).toBe(1);
  await cluster.advance(1000);
  expect((await counts.next()).value).toBe(0);
  await counts.return?.();
});
