import { expect, test } from "vitest";
import { LockChecker } from "../../src/check/locks.ts";

function newLocks() {
  const wrong: string[] = [];
  const checker = new LockChecker((_checker, message) => wrong.push(message));
  return { wrong, checker, lock: (token: number, isHeld = true) => ({ key: "jobs", token, isHeld }) };
}

test("the checker finds two clients that consider themselves holders of one lock at the same time", () => {
  const { wrong, checker, lock } = newLocks();
  checker.takes(lock(1), "one")();
  const second = lock(2);
  checker.takes(second, "two");
  expect(wrong).toEqual([]);
  checker.takes(lock(3), "three");
  expect(wrong).toEqual(["two with token 2 and three with token 3 both believe to hold jobs"]);
});

test("the checker finds a token that does not grow, and expects writes with a lower token to be refused", () => {
  const { wrong, checker, lock } = newLocks();
  const old = lock(1, false);
  const latest = lock(2);
  checker.takes(old, "one");
  checker.takes(latest, "two");
  expect([checker.writes(latest, "two"), checker.writes(old, "one")]).toEqual([true, false]);
  expect(wrong).toEqual([]);
  checker.takes(lock(2, false), "three");
  checker.writes(lock(2, false), "three");
  expect(wrong).toEqual([
    "three takes jobs with token 2, and an earlier holder had 2",
    "writes of two and three with token 2 of jobs are both accepted",
  ]);
});
