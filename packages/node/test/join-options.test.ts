import { importDefinitions } from "@synod/actors/internal";
import { freePorts } from "@synod/transports/network";
import { expect, onTestFinished, test, vi } from "vitest";
import { joinCluster } from "../src/peers/join.ts";
import { newFolder } from "./folders.ts";

async function optionsOfOnePeer() {
  const peers = `127.0.0.1:${(await freePorts(1))[0]}`;
  return { peers, listen: peers, secret: "the secret of this service", data: newFolder(), onNotice: () => undefined };
}

test("a misspelled setting is refused, because it may be the key of the backup", async () => {
  const joining = joinCluster({ ...(await optionsOfOnePeer()), settings: { backupKeyFile: "key" } as never });
  await expect(joining).rejects.toThrow("settings: there is no option backupKeyFile; did you mean backup-key-file?");
});

test.each([
  [{ settings: { tls: "plain" } }, "would protect nothing"],
  [{ data: undefined }, "data: expected a folder, got undefined"],
  [{ settings: { backup: "/backup", "backup-key-file": undefined as never } }, "the backup would not be encrypted"],
])("%j is refused", async (options, message) => {
  vi.stubEnv("SYNOD_DATA", newFolder());
  onTestFinished(() => void vi.unstubAllEnvs());
  await expect(joinCluster({ ...(await optionsOfOnePeer()), ...options })).rejects.toThrow(message);
});

test("the setting etcd causes a warning", async () => {
  const warn = vi.spyOn(process, "emitWarning").mockReturnValue();
  onTestFinished(() => warn.mockRestore());
  const settings = { observe: "127.0.0.1:0", etcd: `127.0.0.1:${(await freePorts(1))[0]}` };
  await using _ = await joinCluster({ ...(await optionsOfOnePeer()), settings });
  expect(warn).toHaveBeenCalledWith(expect.stringContaining("the setting etcd has no effect"), "SynodWarning");
}, 60_000);

test("synod recover and synod backup find the machine of a service, without its settings", async () => {
  const urlOf = (path: string): string => JSON.stringify(new URL(path, import.meta.url));
  const code = `import { defineMachine } from ${urlOf("../../machines/src/index.ts")};
    import { joinCluster } from ${urlOf("../src/peers/join.ts")};
    export const shop = defineMachine(import.meta, { name: "shop", version: 1, initial: () => ({}), commands: {} });
    await joinCluster({ machines: [shop] });`;
  const url = `data:text/javascript,${encodeURIComponent(code)}`;
  expect(await importDefinitions([{ url }])).toMatchObject([{ name: "shop" }]);
  // The command itself must still be able to start Synod.
  await expect(joinCluster({ signal: AbortSignal.abort(new Error("reached")) })).rejects.toThrow("reached");
});
