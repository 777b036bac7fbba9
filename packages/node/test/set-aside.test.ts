import { randomUUID } from "node:crypto";
import fs, { mkdirSync, readdirSync, writeFileSync } from "node:fs";
import { syncBuiltinESMExports } from "node:module";
import { join } from "node:path";
import { expect, test, vi } from "vitest";
import { PeerFolder } from "../src/peers/peer-folder.ts";
import { failFiles } from "./failing-files.ts";
import { newFolder } from "./folders.ts";

test.each([1, 2, 3, 4, 5, 6])("data that a peer sets aside stays, even if rename %i fails", (failing) => {
  const data = newFolder();
  const folder = new PeerFolder(data);
  folder.keep({ founders: [{ name: "a", token: "t" }], node: 1 });
  mkdirSync(folder.folderOf(1));
  writeFileSync(join(folder.folderOf(1), "last-writes"), "");
  const { renameSync } = fs;
  let renames = 0;
  const rename = vi.spyOn(fs, "renameSync").mockImplementation((from, to) => {
    if (++renames === failing) throw new Error("ENOSPC: the disk is full");
    renameSync(from, to);
  });
  syncBuiltinESMExports();
  try {
    expect(() => folder.setAside()).toThrow("ENOSPC");
  } finally {
    rename.mockRestore();
    syncBuiltinESMExports();
  }
  // The peer's next rounds do this.
  folder.finishSetAside();
  if (folder.record.founders !== undefined) folder.setAside();
  folder.makeRoom();
  folder.dropFormer();
  expect(readdirSync(data).sort()).toEqual(["before-recovery-1", "peer.json"]);
  expect(readdirSync(join(data, "before-recovery-1", "node-1"))).toEqual(["last-writes"]);
  expect(new PeerFolder(data).record).toMatchObject({ token: folder.record.token, isSetAside: true });
});

test.each(["recovery.begun", "recovery.new", `restored-state-${randomUUID()}`])(
  "beside %s, only a peer that has belonged to a cluster starts",
  (name) => {
    const data = newFolder();
    const folder = new PeerFolder(data);
    mkdirSync(join(data, name));
    expect(() => new PeerFolder(data)).toThrow(`repeat that command, or remove ${name}`);
    folder.keep({ hasOldData: true });
    expect(new PeerFolder(data).record.hasOldData).toBe(true);
    // A `setAside` that was killed leaves this record, and `recovery.new`.
    folder.keep({ hasOldData: false, founders: [{ name: "a", token: "t" }], node: 1 });
    expect(new PeerFolder(data).record.founders).toHaveLength(1);
  },
);

test("a peer removes the folder of its former node durably, so that it does not return after a power failure", () => {
  const data = join(newFolder(), "data");
  mkdirSync(data);
  const folder = new PeerFolder(data);
  mkdirSync(join(data, "former"));
  failFiles("openSync", /data$/, "EIO");
  expect(() => folder.dropFormer()).toThrow("cannot sync");
});
