/** A store with revisions, and clients and nodes that break its promises. */
import { encodePut } from "@synod/store";
import { encodeBegin, encodeExpire, encodeGrant, encodeRenew, type KeyChange } from "@synod/store/internal";
import { ByteWriter } from "@synod/wire";
import { expect, test } from "vitest";
import { Tally } from "../../src/base/tally.ts";
import { ChangesChecker } from "../../src/check/changes.ts";
import { allKeys, RecordedStore } from "../../src/check/recorded-store.ts";
import { newReports } from "./reports.ts";

const second = 1_000_000;

function newStore() {
  const { reports, report } = newReports();
  let now = 0;
  let slot = 0;
  const store = new RecordedStore(false, () => now, report, new Tally());
  /** @param session 0 for a command that was due */
  const run = (encode: (command: ByteWriter) => void, session = 1): void => {
    const command = new ByteWriter();
    encode(command);
    slot += 1;
    store.runs(slot, [{ slot, session, sequence: slot, commands: [command.copy()], answers: undefined }]);
  };
  run(encodeBegin);
  return {
    store,
    run,
    pass: (microseconds: number) => void (now += microseconds),
    applied: (node: number) => store.leases.applies(node, slot),
    watch: () => {
      const checker = new ChangesChecker(store, report, "one", allKeys);
      checker.begins(store.revision + 1);
      return checker;
    },
    broken: () => reports.map(({ message }) => message),
  };
}

test("a watch must report each change once and in order", () => {
  const { store, run, watch, broken } = newStore();
  const whole = watch();
  const late = watch();
  const twice = watch();
  for (const value of ["1", "2"]) run((command) => encodePut(command, "a", value));
  const told = store.changes.map(({ revision, ...change }): { revision: number; changes: KeyChange[] } => ({
    revision,
    changes: [change],
  }));
  const [first, last] = told;
  if (first === undefined || last === undefined) throw new Error("the store has recorded no changes");
  for (const each of told) whole.hears(each);
  expect([whole.knowsAll, late.knowsAll, broken()]).toEqual([true, false, []]);
  late.hears(last);
  twice.hears(first);
  twice.hears(first);
  expect(broken()).toEqual([
    expect.stringMatching(/^one gets put a=2 .*, but should get put a=1 .* and put a=2 /),
    expect.stringMatching(/^one gets put a=1 .*, but should get nothing$/),
  ]);
});

test("a lease must last for its whole time after a renewal", () => {
  const { run, pass, broken } = newStore();
  run((command) => encodeGrant(command, 7n, 1));
  pass(second);
  run((command) => encodeRenew(command, 7n));
  run((command) => encodeExpire(command, 7n, 1), 0);
  expect(broken()).toEqual([]);
  pass(second / 2);
  run((command) => encodeExpire(command, 7n, 2), 0);
  expect(broken()).toEqual(["lease 7 of 1.0 s ends 0.5 s after its renewal"]);
});

test("a lease must end soon after its time, counted from the last replica that has applied the renewal", () => {
  const { store, run, pass, applied, broken } = newStore();
  run((command) => encodeGrant(command, 7n, 1));
  applied(1);
  pass(2 * second);
  applied(2);
  pass(2 * second);
  store.leases.noneIsOverdue();
  expect(broken()).toEqual([]);
  pass(2 * second);
  store.leases.noneIsOverdue();
  expect(broken()).toEqual(["lease 7 of 1.0 s still exists 2.9 s after its end"]);
});
