import { AppliedValues } from "@synod/driver/internal";
import { expect, test } from "vitest";
import { Agreement } from "../../src/network/agreement.ts";

const value = (text: string): Uint8Array => new TextEncoder().encode(text);
const long = "x".repeat(100_000);

/** What a node has applied that has these values from a slot on. */
function applied(from: number, through: number, other: Readonly<Record<number, string>> = {}): AppliedValues {
  const values = new AppliedValues();
  for (let slot = from; slot <= through; slot++) values.add(slot, value(other[slot] ?? `value ${slot}`));
  return values;
}

/** As it goes over the network. */
const said = ({ blocks }: AppliedValues): unknown => JSON.parse(JSON.stringify(blocks));

const reportOf = (agreement: Agreement, report: unknown) => agreement.endRound([1, 2], new Map([[2, report]]));
const reportsOf = (others: Readonly<Record<number, AppliedValues>>) =>
  new Map(Object.entries(others).map(([node, values]) => [Number(node), said(values)]));

test("a single different value is found in any slot that both nodes have applied", () => {
  const own = applied(1, 10_000);
  const compare = (other: AppliedValues): string | undefined => reportOf(new Agreement(own), said(other)).news[0]?.[1];
  expect(compare(applied(1, 10_000))).toBeUndefined();
  expect(compare(applied(5000, 9999))).toBeUndefined();
  expect(compare(applied(1, 10_000, { 4096: "another" }))).toBe("slots 1 to 4096");
  expect(compare(applied(4000, 9999, { 9999: "value 9998" }))).toBe("slots 8193 to 9999");
  // Not known here yet, or not any more.
  expect(compare(applied(9000, 10_001, { 10_001: "another" }))).toBeUndefined();
  for (const [one, another] of [
    [`1${long}`, `2${long}`],
    [`${long}1`, `${long}2`],
    [long, `${long}x`],
  ] as const) {
    expect(reportOf(new Agreement(applied(1, 3, { 2: one })), said(applied(1, 3, { 2: another }))).different).toEqual([
      2,
    ]);
  }
});

test("a node that differs stops when no majority agrees with it, but only after all have reported", () => {
  const good = applied(1, 9);
  const bad = applied(1, 9, { 5: "another" });
  const members = [1, 2, 3];
  /** Node 1 has applied `own`. The reports of the others arrive before a round, and again before each later one. */
  const judged = (own: AppliedValues, others: Readonly<Record<number, AppliedValues>>): readonly boolean[] => {
    const agreement = new Agreement(own);
    return [1, 2, 3].map(() => agreement.endRound(members, reportsOf(others)).mustStop !== undefined);
  };
  expect(judged(good, { 2: good, 3: bad })).toEqual([false, false, false]);
  expect(judged(bad, { 2: good, 3: good })).toEqual([false, true, true]);
  expect(judged(good, { 2: bad })).toEqual([false, true, true]);
  expect(judged(good, { 2: good })).toEqual([false, false, false]);
  // A node that is not a member has no vote.
  expect(judged(good, { 4: bad })).toEqual([false, false, false]);
});

test("half of the members are no majority, so both halves stop", () => {
  const own = applied(1, 9);
  const other = applied(1, 9, { 5: "another" });
  const agreement = new Agreement(own);
  agreement.endRound([1, 2, 3, 4], reportsOf({ 2: own, 3: other, 4: other }));
  expect(agreement.endRound([1, 2, 3, 4], new Map()).mustStop).toContain("no majority");
});

test("a report that is not a list of slots is ignored", () => {
  const agreement = new Agreement(applied(1, 9));
  for (const text of [undefined, null, {}, [1], [[1, 9]], [["1", 9, 0]], [[1, 9, null]]]) {
    expect(reportOf(agreement, text).different).toEqual([]);
  }
});
