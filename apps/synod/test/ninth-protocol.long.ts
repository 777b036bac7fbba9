/**
 * Runs the example protocol of docs/adding-a-protocol.md in worker threads. `registration.ts` adds its line.
 */
import { beforeEach, expect, test, vi } from "vitest";
import { Program } from "./program.ts";

const registration = new URL("../../../packages/simulator/test/ninth-protocol/registration.ts", import.meta.url).href;

beforeEach(() => {
  vi.stubEnv("NODE_OPTIONS", `--conditions=@synod/source --import=${registration}`);
  return () => vi.unstubAllEnvs();
});

test("all acceptors choose a value for each name, and remember it", async () => {
  const program = new Program("up", "--protocol", "unanimous", "--volatile", "--placement", "node", "--no-strict");
  expect(await program.ask("propose color red")).toBe("red");
  expect(await program.ask("propose color blue")).toBe("red");
  expect(await program.ask("propose shape round")).toBe("round");
  expect(await program.ask("kill 3")).toBe("OK");
  expect(await program.ask("propose size small")).toMatch(/^\(error\) /);
  expect(await program.ask("kill 1")).toBe("OK");
  for (const node of [1, 3]) expect(await program.ask(`restart ${node}`)).toBe("OK");
  expect(await program.ask("propose size large")).toBe("small");
  expect(await program.ask("propose color green")).toBe("red");
  expect(await program.end()).toMatchObject({ code: 1 });
});
