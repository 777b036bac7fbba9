import { mkdtempSync, rmSync, truncateSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { FileLog, salvageLog } from "@synod/storage/internal";

test("an older segment that is cut off between two records is reported, and the later records are read", () => {
  const folder = mkdtempSync(join(tmpdir(), "synod-salvage-"));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const salvaged = (): readonly string[] => {
    const found: string[] = [];
    const visit = (record: Uint8Array): void => void found.push(Buffer.from(record).toString());
    salvageLog(folder, "acceptor 1", visit, ({ reason }) => void found.push(reason));
    return found;
  };
  const log = new FileLog(folder, "acceptor 1");
  log.recover(() => undefined);
  log.append(Buffer.from("slot 1"), 1);
  const cut = log.segmentBytes;
  log.append(Buffer.from("slot 2"), 2);
  log.rotate([Buffer.from("promise")]);
  log.close();
  expect(salvaged()).toEqual(["slot 1", "slot 2", "promise"]);
  truncateSync(join(folder, "0000000000000001.log"), cut);
  expect(salvaged()).toEqual(["slot 1", "corrupt", "promise"]);
});
