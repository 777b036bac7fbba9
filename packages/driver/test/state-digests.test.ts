import { encodeAppend, encodeCompact, encodeDelete, encodePut, newStore } from "@synod/store/internal";
import { ByteReader, ByteWriter, crc32c } from "@synod/wire";
import { expect, test } from "vitest";
import { StateDigests } from "../src/comparison/state-digests.ts";

// The states of simulated runs are so small that a digest takes one step.
test("a digest in many steps covers the state of its beginning, while commands, compactions and snapshots go on", () => {
  const busy = newStore();
  const quiet = newStore();
  let slot = 0;
  const apply = (write: (command: ByteWriter) => void): void => {
    const command = new ByteWriter();
    write(command);
    slot += 1;
    for (const store of [busy, quiet]) store.apply(new ByteReader(command.view()), new ByteWriter(), slot);
  };
  const work = (commands: number): void => {
    for (let left = commands; left > 0; left--) {
      const key = `key ${(slot * 7919) % 401}`;
      if (slot % 97 === 96) apply((command) => encodeCompact(command, Math.floor(slot * 0.8)));
      else if (slot % 11 === 0) apply((command) => encodeDelete(command, key));
      else if (slot % 5 === 0) apply((command) => encodeAppend(command, key, `${slot}`));
      else apply((command) => encodePut(command, key, `${slot}`.repeat(2000)));
    }
  };
  const jobs: (() => void)[] = [];
  const digests = new StateDigests(
    busy,
    (job) => jobs.push(job),
    () => 0,
  );
  for (let round = 0; round < 2; round++) {
    work(500);
    const parts = [...quiet.snapshot()];
    quiet.restore(parts);
    const snapshot = busy.snapshot(true);
    let found: unknown;
    digests.begin(
      (digest) => (found = digest),
      (failure) => (found = failure),
    );
    expect(jobs).toHaveLength(1);
    for (let job = jobs.shift(); job !== undefined; job = jobs.shift()) {
      work(100);
      snapshot.next();
      job();
    }
    snapshot.return?.();
    expect(found).toBe(parts.reduce((sum, part) => crc32c(part, 0, part.length, sum), 0));
  }
});
