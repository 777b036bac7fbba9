/** Things that live long meet a full client, a lost session, a full store and halted replicas. */
import { admit, lasting, passed, MachineHalted, Overloaded, SessionExpired } from "@synod/calls/internal";
import { limits } from "@synod/protocol";
import { StoreError } from "@synod/store";
import { expect, test, vi } from "vitest";
import { KeyValueClient } from "../src/index.ts";
import { keepLease } from "../src/key-value/keep-lease.ts";
import { after, answerTo, heldTime } from "./client-time.ts";
import { connectToOneNode, sizeOf } from "./one-node.ts";

const ttlMs = 1000;
const noSpace = new StoreError("noSpace");

function newStores() {
  const { connection, machine } = connectToOneNode(heldTime);
  const commands = vi.spyOn(connection.session, "submitCommand");
  const refuseNext = (failure: Error) =>
    commands.mockImplementationOnce((_encode, _decode, _resolve, reject) => reject(failure));
  return { client: new KeyValueClient(connection), machine, commands, refuseNext };
}

test("a watch and a lock begin although their client refuses other calls, but their room has a limit too", async () => {
  using client = newStores().client;
  await answerTo(client.put("key", "value"));
  const burst = Promise.all(Array.from({ length: limits.clientCommands }, () => client.get("key")));
  const refused = client.get("key").catch((failure: unknown) => failure);
  const begun = Promise.all([client.watch("key").next(), client.lock("jobs", { ttlMs: 60_000 })]);
  expect(await refused).toBeInstanceOf(Overloaded);
  expect(await answerTo(begun)).toMatchObject([{ value: { key: "key" } }, { isHeld: true }]);
  await answerTo(burst);
  expect(() => admit(lasting(undefined), 2 * limits.clientCommands)).toThrow(Overloaded);
});

test("the confirmations of a lock have room in a client that refuses other calls", async () => {
  const { client, commands } = newStores();
  await answerTo(client.lock("jobs", { ttlMs }));
  await after(ttlMs);
  expect(admit(commands.mock.lastCall?.[4], limits.clientCommands)).toBeLessThanOrEqual(ttlMs);
  client.close();
});

test("a lock is released although the session has expired", async () => {
  const { client, machine, refuseNext } = newStores();
  const lock = await answerTo(client.lock("jobs", { ttlMs: 60_000 }));
  refuseNext(new SessionExpired());
  await answerTo(lock.release());
  expect(sizeOf(machine)).toBe(0);
  client.close();
});

test("a client that waits for a lock, and a registration, continue when a full store has room again", async () => {
  const { client, refuseNext } = newStores();
  await answerTo(client.lock("jobs", { ttlMs: 60_000 }));
  const waiting = client.lock("jobs", { ttlMs });
  await after(100);
  refuseNext(noSpace);
  await after(ttlMs);
  await answerTo(client.register("billing", "a", { ttlMs }));
  const grants = vi.spyOn(client, "grantLease").mockRejectedValueOnce(noSpace);
  await answerTo(Promise.all([client.breakLock("jobs"), client.deletePrefix("billing/")]));
  await after(3 * ttlMs);
  expect(grants.mock.calls.length).toBeGreaterThan(1);
  expect([(await waiting).isHeld, await answerTo(client.count("billing/"))]).toEqual([true, 1]);
  client.close();
});

test("a registration and the renewals of a lease continue when halted replicas run again", async () => {
  using client = newStores().client;
  const entry = await answerTo(client.register("billing", "a", { ttlMs }));
  const lease = await answerTo(client.grantLease({ ttlSeconds: 3 }));
  const halted = new MachineHalted({ reason: "this node lacks its code" });
  const renewals = vi.spyOn(client, "renewLease").mockRejectedValue(halted);
  const grants = vi.spyOn(client, "grantLease").mockRejectedValue(halted);
  const stop = new AbortController();
  const keeping = client.keepLease(lease.id, { signal: stop.signal });
  await answerTo(client.deletePrefix("billing/"));
  await after(2 * ttlMs);
  expect([grants.mock.calls.length > 0, renewals.mock.calls.some(([id]) => id === lease.id)]).toEqual([true, true]);
  for (const spy of [renewals, grants]) spy.mockRestore();
  await after(5 * ttlMs);
  expect([entry.signal.aborted, await answerTo(client.count("billing/"))]).toEqual([false, 1]);
  expect(await answerTo(client.leases())).toContain(lease.id);
  stop.abort();
  await answerTo(keeping);
});

test("a lease is renewed three times in its time to live, even if the answers are late", async () => {
  const stop = new AbortController();
  const sentAt: number[] = [];
  const renew = async () => {
    if (sentAt.push(heldTime.now()) === 2) stop.abort();
    else await passed(1900, heldTime);
    return { ttlSeconds: 6 };
  };
  const { connection } = connectToOneNode(heldTime);
  await answerTo(keepLease(renew, connection, stop.signal));
  expect((sentAt[1] ?? 0) - (sentAt[0] ?? 0)).toSatisfy((ms: number) => ms >= 2000 && ms < 2100);
});
