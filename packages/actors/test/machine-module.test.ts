import { mkdtemp, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { pathToFileURL } from "node:url";
import v8 from "node:v8";
import { expect, onTestFinished, test, vi } from "vitest";
import { importMachine, keyValueModule } from "../src/internal.ts";

/** A module named ledger.ts, in a folder that has only these files. Each exports its own name. */
async function imported(...files: readonly string[]): Promise<unknown> {
  const folder = await mkdtemp(join(tmpdir(), "synod-machine-"));
  onTestFinished(() => rm(folder, { recursive: true }));
  for (const file of files) await writeFile(join(folder, file), `export const name = "${file}";`);
  return (await importMachine({ url: pathToFileURL(join(folder, "ledger.ts")).href, factory: "name" }))["name"];
}

test("a compiled machine is found under the name of its source file", async () => {
  expect(await imported("ledger.js")).toBe("ledger.js");
  expect(await imported("ledger.ts", "ledger.js")).toBe("ledger.ts");
});

test("an error about a missing machine contains the given name", async () => {
  await expect(imported()).rejects.toThrow("ledger.ts");
});

test("the key-value store needs no file", async () => {
  expect(await importMachine(keyValueModule)).toHaveProperty(keyValueModule.factory);
});

test("a user's machine turns off the collection of WebAssembly code, by which Node may abort", async () => {
  using setFlags = vi.spyOn(v8, "setFlagsFromString");
  await importMachine(keyValueModule);
  expect(setFlags).not.toHaveBeenCalled();
  await imported("ledger.ts");
  expect(setFlags).toHaveBeenCalledWith("--no-wasm-code-gc");
});
