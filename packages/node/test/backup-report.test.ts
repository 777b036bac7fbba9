import { expect, test } from "vitest";
import type { BackupPlace } from "@synod/node-state/internal";
import { dueBackupReport } from "../src/backup/continuous/due-report.ts";

const place: BackupPlace = { target: "/old", archive: "cluster", isEncrypted: false, head: 7 };
const backupState = { place, epochs: [{ id: "a", firstSlot: 1 }] };
const old = { backup: "/old" };
const next = { backup: "/new" };
const down = { backup: "/old", isDown: true };

test.each([
  ["what it says", false, {}, [old]],
  ["a later head", true, { head: 9 }, [old]],
  ["a new backup in its own target", false, { head: 0 }, [old]],
  ["a new backup in the target of one node", false, { target: "/new", head: 0 }, [next, old, old]],
  ["a new backup in the target of all that run", true, { target: "/new", head: 0 }, [next, next, down]],
  ["a branch", true, { archive: "cluster-0123abcd", head: 0 }, [old]],
])("a report of %s changes the state: %s", (_, isDue, changes, members) => {
  const due = dueBackupReport(backupState, { epoch: "a", place: { ...place, ...changes } }, members);
  expect(due).toHaveLength(Number(isDue));
});

test("a new epoch is recorded while the target fails", () => {
  expect(dueBackupReport(backupState, { epoch: "b", place: undefined }, [old])).toHaveLength(1);
});
