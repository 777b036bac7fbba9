/** The answers from an acceptor's log. They are limited both in bytes and in values, because values may be empty. */
import { expect, test } from "vitest";
import { limits } from "../src/index.ts";
import { AcceptorLog } from "../src/replication/acceptor-log.ts";

const value = Uint8Array.of(1);

/** Slots 1 to 7 are accepted in ballot 1, with a value of a byte each. */
function logOf(bounds: Partial<typeof limits>): AcceptorLog {
  const log = new AcceptorLog({ ...limits, ...bounds });
  for (let slot = 1; slot <= 7; slot++) log.keep({ slot, ballot: 1, value });
  return log;
}

test.each([{ answerBytes: 3 }, { answerValues: 3 }])(
  "a report has as much as %o lets it, and says where to go on",
  (bounds) => {
    const log = logOf(bounds);
    const pages = [1, 4, 7].map((from) => log.report(6, from));
    expect(pages.map(({ accepted }) => accepted.map(({ slot }) => slot))).toEqual([[1, 2, 3], [4, 5, 6], [7]]);
    expect(pages.map(({ next }) => next)).toEqual([4, 7, 0]);
  },
);

test.each([{ answerBytes: 3 }, { answerValues: 3 }])(
  "an answer with chosen values has the same limits: %o",
  (bounds) => {
    const log = logOf(bounds);
    log.learnCommit(1, 5);
    expect([1, 4, 6].map((from) => log.chosenFrom(from).values.length)).toEqual([3, 2, 0]);
  },
);

test("slots that are far apart, or arrive in any order, are reported in order and dropped exactly", () => {
  const log = new AcceptorLog(limits);
  const slots = [2 ** 40, 1024, 1, 2049, 1023, 2048, 1025];
  for (const slot of slots) log.keep({ ballot: 1, slot, value: new Uint8Array(3) });
  log.keep({ ballot: 2, slot: 1024, value: new Uint8Array(5) });
  const reported = (from: number) => log.report(3, from).accepted.map(({ slot }) => slot);
  expect(reported(1)).toEqual([1, 1023, 1024, 1025, 2048, 2049, 2 ** 40]);
  expect(reported(1025)).toEqual([1025, 2048, 2049, 2 ** 40]);
  expect([log.size, log.sizeBytes, log.highest]).toEqual([7, 23, 2 ** 40]);

  log.forget(1024);
  expect([log.size, log.sizeBytes]).toEqual([4, 12]);
  expect([1023, 1024, 1025].map((slot) => log.ballotOf(slot))).toEqual([0, 0, 1]);
  log.forget(2 ** 41);
  expect([log.size, log.sizeBytes, log.highest]).toEqual([0, 0, 2 ** 41]);
});
