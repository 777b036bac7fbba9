import { encodeDelete, encodePut } from "@synod/store";
import { ByteWriter } from "@synod/wire";
import { expect, test } from "vitest";
import { WatchChecker } from "../../src/check/watches.ts";
import { WrittenKeys } from "../../src/check/written-keys.ts";

/** A store in which key `a` gets the value 1 in slot 1 and 3 in slot 3, and key `b` exists only from slot 2 to 3. */
function newWatch() {
  const written = new WrittenKeys();
  const write = (slot: number, encode: (writer: ByteWriter) => void): void => {
    const writer = new ByteWriter();
    encode(writer);
    written.runs(slot, [{ slot, session: 1, sequence: slot, commands: [writer.copy()], answers: undefined }]);
  };
  write(1, (writer) => encodePut(writer, "a", "1"));
  write(2, (writer) => encodePut(writer, "b", "2"));
  write(3, (writer) => encodePut(writer, "a", "3"));
  write(4, (writer) => encodeDelete(writer, "b"));
  const wrong: string[] = [];
  const checker = new WatchChecker(written, (_checker, message) => wrong.push(message), "one", "");
  checker.begins(undefined);
  return { wrong, checker };
}

test("a client that learns the last write to each key, in order, knows the state of the store", () => {
  const { wrong, checker } = newWatch();
  checker.hears({ key: "a", value: "3", revision: 3 });
  checker.hears({ key: "b", value: undefined, revision: 4 });
  expect([wrong, checker.unknown]).toEqual([[], undefined]);
});

test("the checker finds a missing change, an outdated value, and a revision that goes back", () => {
  const { wrong, checker } = newWatch();
  checker.hears({ key: "b", value: undefined, revision: 4 });
  checker.hears({ key: "a", value: "1", revision: 4 });
  checker.hears({ key: "a", value: "3", revision: 3 });
  expect(checker.unknown).toBe("a");
  expect([...new Set(wrong)]).toEqual([
    'one, who watches "", gets revision 4, but never learned that "a" was written at 3',
    'one, who watches "", learns at revision 4 that "a" has the value "1", which is wrong',
    'one, who watches "", gets revision 3 after 4',
  ]);
});
