import { LockLost } from "@synod/calls/internal";
import { firstEntryOf, StoreWithMachines } from "@synod/node-state/internal";
import { addressOf } from "@synod/protocol";
import { Replica } from "@synod/replica/internal";
import { newStore } from "@synod/store/internal";
import { expect, test } from "vitest";
import { KeyValueClient } from "../src/index.ts";
import { answerTo, failureOf, heldTime, pass } from "./client-time.ts";
import { connectToOneNode, sizeOf } from "./one-node.ts";

/** A node with a wall clock that the test sets. */
function open(snapshot?: Iterable<Uint8Array>, startMs = Date.UTC(2030, 0)) {
  const clock = { nowMs: startMs };
  const wallClock = (): number => clock.nowMs;
  const machine = new StoreWithMachines(newStore(), { wallClock });
  const node = connectToOneNode(heldTime, machine, undefined, wallClock);
  if (snapshot !== undefined) node.replica.restore(snapshot);
  const client = new KeyValueClient(node.connection);
  /** The keys after this much time. */
  const keysAfter = async (ms: number): Promise<readonly string[]> => {
    clock.nowMs += ms;
    node.runDue();
    return (await answerTo(client.keys())).keys;
  };
  return { ...node, clock, client, keysAfter, [Symbol.dispose]: () => client.close() };
}

test("a key ends at its deadline as a delete that watches see, and a restart does not renew it", async () => {
  using first = open();
  await answerTo(first.client.put("a", "1", { ttlMs: 6000 }));
  expect(await first.keysAfter(3000)).toEqual(["a"]);
  using node = open([...first.replica.snapshot()], first.clock.nowMs + 2000);
  const changes = node.client.watch();
  await answerTo(changes.next());
  const next = changes.next();
  expect(await node.keysAfter(999)).toEqual(["a"]);
  const before = heldTime.now();
  expect(await node.keysAfter(1)).toEqual([]);
  expect((await answerTo(next)).value).toMatchObject({ key: "a", value: undefined });
  expect([heldTime.now() - before < 500, sizeOf(node.machine)]).toEqual([true, 0]);
});

test("a put sets the deadline anew, an update and a refused put keep it, and no other write leaves one", async () => {
  using node = open();
  const { client } = node;
  const keys = ["again", "deleted", "permanent", "record", "refused", "updated"];
  await answerTo(Promise.all(keys.map((key) => client.put(key, "1", { ttlMs: 1000 }))));
  await node.keysAfter(900);
  const lock = { key: "lock", token: 1 };
  expect(await failureOf(client.put("refused", "2", { ttlMs: 1000, lock }))).toBeInstanceOf(LockLost);
  const [record = expect.unreachable()] = (await answerTo(client.range({ key: "record" }))).records;
  expect(await answerTo(client.lease(record.lease))).toMatchObject({ ttlSeconds: 1, remainingSeconds: 0.1 });
  await answerTo(
    Promise.all([
      client.transact({ success: [{ kind: "put", key: "again", value: "2", ttlMs: 1000 }] }),
      client.transact({ success: [{ ...record, kind: "put", value: "2" }] }),
      client.delete("deleted"),
      client.put("permanent", "2"),
      client.update("updated", () => "2"),
    ]),
  );
  expect(await node.keysAfter(100)).toEqual(["again", "permanent"]);
  await answerTo(client.deletePrefix(""));
  expect([sizeOf(node.machine), await answerTo(client.leases())]).toEqual([0, []]);
});

test("many keys end in steps, in the same order on a replica that has restored a snapshot", async () => {
  using node = open();
  const keys = Array.from({ length: 12_000 }, (_, index) => `${(index * 7919) % 12_000}`);
  await answerTo(Promise.all(keys.map((key) => node.client.put(key, "", { ttlMs: 100 }))));
  const other = new Replica({ machine: new StoreWithMachines(newStore()), node: 2 });
  other.restore([...node.replica.snapshot()]);
  node.clock.nowMs += 100;
  for (const left of [2000, 0]) {
    other.apply(other.appliedSlot + 1, node.runDue() ?? expect.unreachable(), () => undefined);
    expect([node.machine.store.size, other.digest()]).toEqual([left, node.replica.digest()]);
  }
});

test("a new leader ends all keys that are long overdue at once, and sets no time before one is due", async () => {
  using node = open();
  const { replica, machine, clock } = node;
  await answerTo(
    Promise.all(Array.from({ length: 10_001 }, (_, key) => node.client.put(`${key}`, "", { ttlMs: 100 }))),
  );
  const elect = (afterMs: number): readonly number[] => {
    const entry = firstEntryOf(addressOf("proposer", 1), { wallClock: () => clock.nowMs + afterMs });
    replica.apply(replica.appliedSlot + 1, entry, () => undefined);
    return [machine.store.size, machine.nowMs - clock.nowMs];
  };
  expect(elect(50)).toEqual([10_001, 0]);
  expect(elect(60_000)).toEqual([0, 60_000]);
});

test("keys still end after a leader's clock was a year ahead", async () => {
  using node = open();
  node.clock.nowMs += 365 * 86_400_000;
  await answerTo(node.client.put("early", "1", { ttlMs: 1000 }));
  node.clock.nowMs -= 365 * 86_400_000;
  await answerTo(node.client.put("late", "1", { ttlMs: 2000 }));
  const seen: number[] = [];
  for (let second = 0; second < 5; second++) {
    seen.push((await node.keysAfter(1000)).length);
    pass(1000);
  }
  expect(seen).toEqual([2, 1, 1, 0, 0]);
});

test("a put is refused if the log lacks the leader's time before it, because an old time would end the key early", async () => {
  using node = open();
  await answerTo(node.client.put("a", "1", { ttlMs: 1000 }));
  await answerTo(node.client.put("a", "2"));
  using client = new KeyValueClient(connectToOneNode(heldTime, node.machine, undefined, null).connection);
  for (let slot = 0; slot < 5; slot++) await answerTo(client.put("a", "3"));
  expect(String(await failureOf(client.put("a", "4", { ttlMs: 1000 })))).toContain("needs the leader's time");
});
