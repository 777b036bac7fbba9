/**
 * If all nodes share a thread, a message reaches its receivers as the same object, without a copy. That is safe only if no
 * role changes a message after it has sent or received it.
 */
import { Driver, Host } from "@synod/driver";
import { roleOf } from "@synod/protocol";
import { crc32c } from "@synod/wire";
import { expect, onTestFinished, test, vi } from "vitest";
import { simulate, simulations } from "../src/index.ts";

const textOf = (message: unknown): string =>
  JSON.stringify(message, (_, field: unknown) => (field instanceof Uint8Array ? crc32c(field) : field));

// Simulated peers have no drivers.
const driven = simulations.filter(({ name }) => name !== "peers");

test.each(driven)("the roles of $name never change a message", ({ name: protocol }) => {
  const first = new Map<unknown, string>();
  const remember = (message: unknown): void => void (first.has(message) || first.set(message, textOf(message)));
  const { send } = Host.prototype;
  const { post } = Driver.prototype;
  onTestFinished(() => void vi.restoreAllMocks());
  vi.spyOn(Host.prototype, "send").mockImplementation(function (this: Host<unknown>, from, to, message, mayWait) {
    if (roleOf(from) !== "client") remember(message);
    send.call(this, from, to, message, mayWait);
  });
  vi.spyOn(Driver.prototype, "post").mockImplementation(function (this: Driver<unknown, never, never>, from, message) {
    remember(message);
    post.call(this, from, message);
  });
  for (const seed of [1, 2]) simulate({ protocol, seed });
  expect(first.size).toBeGreaterThan(100);
  const changed = [...first].filter(([message, text]) => textOf(message) !== text);
  expect(changed.slice(0, 1).map(([message, text]) => `${text} became ${textOf(message)}`)).toEqual([]);
});
