import { scryptSync } from "node:crypto";
import { performance } from "node:perf_hooks";
import { hashSync } from "bcryptjs";
import { Piscina } from "piscina";
import { afterAll, expect, onTestFinished, test, vi } from "vitest";
import { Passwords } from "../src/auth/passwords.ts";

const passwords = new Passwords(2);
afterAll(() => passwords.close());

test("equal checks share one place in the queue, and a full queue refuses others except known passwords", async () => {
  const hashed = hashSync("right", 4);
  expect(await passwords.matches("right", hashed)).toBe(true);
  const checks = ["one", "two", "one", "two", "right"].map((password) => passwords.matches(password, hashed));
  await expect(passwords.matches("three", hashed)).rejects.toThrow("too many passwords wait to be checked (at most 2)");
  expect(await Promise.all(checks)).toEqual([false, false, false, false, true]);
  expect(await passwords.matches("three", hashed)).toBe(false);
});

test("the calling thread stays idle while a hash is calculated", async () => {
  const hashed = await passwords.hash("right");
  const before = performance.eventLoopUtilization();
  for (const password of ["one", "two", "three"]) await passwords.matches(password, hashed);
  expect(performance.eventLoopUtilization(before).utilization).toBeLessThan(0.5);
});

test("passwords that were hashed with scrypt still match", async () => {
  const hashed = `${btoa("salt")}:${scryptSync("right", "salt", 32).toString("base64")}`;
  expect([await passwords.matches("right", hashed), await passwords.matches("wrong", hashed)]).toEqual([true, false]);
});

test("if a thread does not start, waiting calls fail as unavailable, and later ones work", async () => {
  const run = vi.spyOn(Piscina.prototype, "run");
  onTestFinished(() => run.mockRestore());
  const waiting = Promise.allSettled([passwords.hash("one"), passwords.hash("two")]);
  (run.mock.contexts[0] as Piscina).emit("error", new Error("EMFILE"));
  const failed = { reason: { code: 14, message: expect.stringContaining("EMFILE") } };
  expect(await waiting).toMatchObject([failed, failed]);
  expect(await passwords.matches("three", hashSync("three", 4))).toBe(true);
});
