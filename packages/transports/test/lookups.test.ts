import { expect, test, vi } from "vitest";
import { Lookups } from "../src/network/lookups.ts";

const never = new AbortController().signal;
const first = [{ address: "10.0.0.1", family: 4 }];
const second = [{ address: "10.0.0.2", family: 4 }];
const failure = (code: string) => Object.assign(new Error(code), { code });

test("callers that give up leave one lookup behind, whose answer serves the next ones", async () => {
  const dns = vi.fn();
  const lookups = new Lookups(dns);
  const slow = Promise.withResolvers();
  dns.mockReturnValueOnce(slow.promise).mockReturnValue(new Promise(() => undefined));
  for (let attempt = 0; attempt < 3; attempt++)
    await expect(lookups.addressesOf("slow.test", AbortSignal.timeout(1))).rejects.toMatchObject({
      name: "TimeoutError",
    });
  const waiting = lookups.addressesOf("slow.test", never);
  expect(dns).toHaveBeenCalledTimes(1);
  slow.resolve(first);
  expect(await waiting).toEqual(first);
  expect(await lookups.addressesOf("slow.test", never)).toEqual(first);
  expect(dns).toHaveBeenCalledTimes(2);
});

test("a DNS that answers in time is always followed", async () => {
  const dns = vi.fn();
  const lookups = new Lookups(dns);
  dns.mockResolvedValueOnce(first).mockResolvedValueOnce(second);
  expect(await lookups.addressesOf("moved.test", never)).toEqual(first);
  expect(await lookups.addressesOf("moved.test", never)).toEqual(second);
});

test("an answer outlasts a failure of the DNS, but not the removal of its name", async () => {
  const dns = vi.fn();
  const lookups = new Lookups(dns);
  dns.mockResolvedValueOnce(first);
  for (const code of ["EAI_AGAIN", "ENOTFOUND", "EAI_AGAIN"]) dns.mockRejectedValueOnce(failure(code));
  await lookups.addressesOf("gone.test", never);
  expect(await lookups.addressesOf("gone.test", never)).toEqual(first);
  await expect(lookups.addressesOf("gone.test", never)).rejects.toThrow("ENOTFOUND");
  await expect(lookups.addressesOf("gone.test", never)).rejects.toThrow("EAI_AGAIN");
});
