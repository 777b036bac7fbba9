/** A sync succeeds for a deleted file, although the next start would not find what it has written. */
import { mkdtempSync, renameSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, onTestFinished, test, vi } from "vitest";
import { FileLog } from "../src/index.ts";

/** The result of the first write, a second after a change of the log's folder. */
function writeAfter(change: (folder: string) => void): Promise<unknown> {
  const above = mkdtempSync(join(tmpdir(), "synod-log-"));
  const clock = vi.spyOn(performance, "now").mockReturnValue(5000);
  const log = new FileLog(join(above, "log"), "acceptor 1");
  onTestFinished(() => (clock.mockRestore(), log.close(), rmSync(above, { recursive: true })));
  log.recover(() => undefined);
  change(join(above, "log"));
  clock.mockReturnValue(6000);
  log.append(Uint8Array.of(1), 1);
  return new Promise((resolve) => log.sync(resolve));
}

test("a log that was deleted confirms no write", async () => {
  const failure = await writeAfter((folder) => rmSync(folder, { recursive: true }));
  expect(failure).toMatchObject({ reason: "corrupt", message: expect.stringContaining("was deleted") });
});

test("a log whose folder was renamed continues, because it has lost nothing", async () => {
  expect(await writeAfter((folder) => renameSync(folder, `${folder}.moved`))).toBeUndefined();
});
