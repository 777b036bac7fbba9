/** Things that live long meet a full client, a lost session, a full store and halted replicas. */
import { StoreError } from "@synod/machines";
import { limits } from "@synod/protocol";
import { expect, onTestFinished, test, vi } from "vitest";
import { admit, lasting } from "../src/base/admission.ts";
import { passed } from "../src/base/pause.ts";
import { answerTo as asRoutine, promiseOf } from "../src/base/routine.ts";
import { KeyValueClient, MachineHalted, Overloaded, SessionExpired } from "../src/index.ts";
import { keepLease } from "../src/key-value/keep-lease.ts";
import { LeasedKey } from "../src/key-value/leased-key.ts";
import { lockStoreOf } from "../src/key-value/lock-store.ts";
import { takeLock } from "../src/key-value/take-lock.ts";
import { after, answerTo, heldTime } from "./client-time.ts";
import { connectToOneNode } from "./one-node.ts";

const ttlMs = 1000;
const noSpace = new StoreError("noSpace");
const failing = (failure: Error) => () => asRoutine<never>((_, reject) => reject(failure));

function newStores() {
  const { connection } = connectToOneNode(heldTime);
  return { client: new KeyValueClient(connection), locks: lockStoreOf(connection.session, () => connection.isClosed) };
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
  const { client, locks } = newStores();
  await answerTo(promiseOf(takeLock(locks, heldTime, "jobs", { ttlMs })));
  const confirmations = vi.spyOn(locks, "cas");
  await after(ttlMs);
  expect(admit(confirmations.mock.lastCall?.[3], limits.clientCommands)).toBeLessThanOrEqual(ttlMs);
  client.close();
});

test("a lock and a place of a semaphore are released although the session has expired", async () => {
  const { client, locks } = newStores();
  const lock = await answerTo(promiseOf(takeLock(locks, heldTime, "jobs", { ttlMs: 60_000 })));
  const place = await answerTo(client.semaphore("uploads", { size: 1, ttlMs: 60_000 }));
  vi.spyOn(locks, "cas").mockImplementationOnce(failing(new SessionExpired()));
  vi.spyOn(client, "revokeLease").mockRejectedValueOnce(new SessionExpired());
  await answerTo(Promise.all([lock.release(), place.release()]));
  expect(await answerTo(Promise.all([client.holder("jobs"), client.leases()]))).toEqual([undefined, []]);
  client.close();
});

test("a client whose turn at a semaphore comes while the store is full keeps its place", async () => {
  using client = newStores().client;
  const write = vi.spyOn(LeasedKey.prototype, "write").mockRejectedValueOnce(noSpace);
  onTestFinished(() => write.mockRestore());
  const taking = client.semaphore("uploads", { size: 1, ttlMs });
  await after(2 * ttlMs);
  expect([(await taking).isHeld, write.mock.calls.length]).toEqual([true, 2]);
});

test("a client that waits for a lock, and a registration, continue when a full store has room again", async () => {
  const { client, locks } = newStores();
  const first = await answerTo(client.lock("jobs", { ttlMs }));
  const waiting = promiseOf(takeLock(locks, heldTime, "jobs", { ttlMs }));
  await answerTo(client.register("billing", "a", { ttlMs }));
  const refusals = [
    vi.spyOn(locks, "cas").mockImplementationOnce(failing(noSpace)),
    vi.spyOn(client, "grantLease").mockRejectedValueOnce(noSpace),
  ];
  await answerTo(Promise.all([first.release(), client.deletePrefix("billing/")]));
  await after(3 * ttlMs);
  expect(refusals.map(({ mock }) => mock.calls.length > 1)).toEqual([true, true]);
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
