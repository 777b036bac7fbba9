/**
 * Runs many seeds with faults of the disk, to find cases that are missing in `damaged-places.long.ts`.
 */
import { FileLog, StorageError, type FileLayer, type Log, type Recovery } from "@synod/storage";
import { describe, expect, test } from "vitest";
import { faultKinds, simulate } from "../src/internal.ts";
import { newMultiProtocol } from "../src/protocols/multi/multi.ts";
import { simulationOf } from "../src/simulate.ts";

const usualDiskFaults = faultKinds.filter(({ group, onlyByName }) => group === "disk" && onlyByName !== true);

/**
 * Runs at least 3 seeds, and more until each wanted fault or situation has occurred often enough. No seed may find a
 * violation.
 */
function expectNoViolation(faults: readonly string[], wanted: readonly string[], times = 1): void {
  const missing = new Map(wanted.map((name) => [name, times]));
  for (let seed = 1; seed <= 3 || (seed <= 60 && missing.size > 0); seed++) {
    const run = simulate({ seed, faults });
    expect(run.violation, `seed ${seed}`).toBeUndefined();
    for (const [name, count] of missing) {
      const left = count - (run.faults[name] ?? run.reached[name] ?? 0);
      if (left > 0) missing.set(name, left);
      else missing.delete(name);
    }
  }
  expect(missing).toEqual(new Map());
}

describe("runs", () => {
  const transient = [
    "read-error",
    "write-error",
    "short-transfer",
    "sync-error",
    "disk-full",
    "disk-stall",
    "torn-write",
  ];

  test("no acknowledged command is lost through failing reads, writes and syncs, full and slow disks, and torn writes", () => {
    expectNoViolation(transient, [...transient, "storage-io", "storage-full", "torn-writes", "lost-writes"]);
  });

  test("all damage is detected, and no node starts with it", () => {
    const kinds = ["latent-corruption", "misdirected-write", "disk-lost"];
    expectNoViolation([...kinds, "torn-write"], [...kinds, "corruption-detected"], 3);
  });

  test("all usual kinds together break no rule", () => {
    const names = usualDiskFaults.map(({ name }) => name);
    expectNoViolation(names, names);
  });
});

describe("the checkers find", () => {
  test("a disk that reports a sync without making it, within few seeds", () => {
    const found = Array.from({ length: 20 }, (_, index) => simulate({ seed: index + 1, faults: ["lying-disk"] }));
    const caught = found.filter(({ violation }) => violation !== undefined);
    expect(caught.length).toBeGreaterThan(10);
    for (const { violation, faults } of caught) {
      expect(violation?.checker).toMatch(/^(durability|damage)$/);
      expect(faults["lying-disk"]).toBeGreaterThan(0);
    }
    expect(usualDiskFaults.map(({ name }) => name)).not.toContain("lying-disk");
  });

  test("a log that begins empty after damage", () => {
    const forgetful = simulationOf(
      newMultiProtocol({ log: (folder, owner, files) => new ForgetfulLog(folder, owner, files) }),
    );
    let found: string | undefined;
    for (let seed = 1; seed <= 40 && found === undefined; seed++) {
      found = forgetful.run({ seed, faults: ["latent-corruption"] }).violation?.checker;
    }
    expect(found).toMatch(/^(durability|damage)$/);
  });
});

/** A log that begins in another folder when it is corrupt. */
class ForgetfulLog implements Log {
  readonly #folder: string;
  readonly #owner: string;
  readonly #files: FileLayer;
  #log: FileLog;

  constructor(folder: string, owner: string, files: FileLayer) {
    this.#folder = folder;
    this.#owner = owner;
    this.#files = files;
    this.#log = new FileLog(folder, owner, files);
  }

  recover(visit: (record: Uint8Array) => void): Recovery {
    try {
      return this.#log.recover(visit);
    } catch (failure) {
      if (!(failure instanceof StorageError) || failure.reason !== "corrupt") throw failure;
      this.#log = new FileLog(`${this.#folder}/new`, this.#owner, this.#files);
      return this.#log.recover(visit);
    }
  }

  get segmentBytes(): number {
    return this.#log.segmentBytes;
  }
  get sizeBytes(): number {
    return this.#log.sizeBytes;
  }
  append(record: Uint8Array, position: number): void {
    this.#log.append(record, position);
  }
  sync(done: (failure?: StorageError) => void): void {
    this.#log.sync(done);
  }
  rotate(checkpoint: readonly Uint8Array[]): void {
    this.#log.rotate(checkpoint);
  }
  trim(position: number): void {
    this.#log.trim(position);
  }
  close(): void {
    this.#log.close();
  }
}
