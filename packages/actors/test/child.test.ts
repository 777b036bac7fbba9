import { expect, test } from "vitest";
import { recordFailure, newChild, newStorage, restartDelayMs, retryDelayMs } from "../src/child.ts";

const folder = { path: "folder", cluster: "c" };
const child = () => newChild({ endpoint: 9, node: 1, roles: ["proposer"] }, newStorage(folder, 1, ["proposer"]));

test("an actor that keeps ending is restarted after longer and longer pauses, and finally stays down", () => {
  const one = child();
  const delays = Array.from({ length: 7 }, (_, index) => restartDelayMs(one, index));
  expect(delays).toEqual([0, 50, 100, 200, 400, undefined, undefined]);
});

test("this also applies to an actor that ends some time after each start", () => {
  const one = child();
  const delays = Array.from({ length: 6 }, (_, index) => restartDelayMs(one, index * 9000));
  expect(delays.at(-1)).toBeUndefined();
});

test("ends of long ago do not count", () => {
  const one = child();
  for (let now = 0; now < 5; now++) restartDelayMs(one, now);
  expect(restartDelayMs(one, 20_000)).toBe(0);
});

test("failing storage is tried again without end, but less and less often", () => {
  const one = child();
  let now = 0;
  const delays = Array.from({ length: 8 }, () => {
    const delay = retryDelayMs(one, now);
    now += delay + 50;
    return delay;
  });
  expect(delays).toEqual([250, 500, 1000, 2000, 4000, 8000, 8000, 8000]);
  expect(retryDelayMs(one, now + 10_000)).toBe(250);
});

test("each role of a node keeps its own folder, with a log of its own", () => {
  expect(newStorage(folder, 2, ["acceptor", "learner"])).toEqual({
    acceptor: { kind: "file", folder: "folder/node-2/acceptor", cluster: "folder", owner: "c node 2 acceptor" },
    learner: { kind: "file", folder: "folder/node-2/learner", cluster: "folder", owner: "c node 2 learner" },
  });
});

test("the failure of each role's storage is news once, until the storage has worked for a while", () => {
  const one = child();
  const isNews = (role: "acceptor" | "learner", nowMs: number): boolean => {
    retryDelayMs(one, nowMs);
    return recordFailure(one, role);
  };
  expect([isNews("acceptor", 0), isNews("acceptor", 300)]).toEqual([true, false]);
  expect([isNews("learner", 900), isNews("learner", 2000), isNews("acceptor", 4000)]).toEqual([true, false, false]);
  expect(isNews("acceptor", 60_000)).toBe(true);
});
