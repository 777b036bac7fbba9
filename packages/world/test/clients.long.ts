import { Session } from "@synod/client";
import { roleOf } from "@synod/protocol";
import { describe, expect, test } from "vitest";
import { simulate, simulationOf, type Run } from "../src/index.ts";
import { newMultiProtocol } from "../src/protocols/multi/multi.ts";

const seeds = [1, 2, 3, 4, 5, 6];
/** Only clients that read and write keys. Other clients send further requests, some of them without a session. */
const usual = {
  nodes: 3,
  locksAndWatches: false,
  leasesAndTransactions: false,
  cornerCases: false,
  separateNodes: false,
};

const byFault = new Map<string, readonly Run[]>();

/** The runs with a fault. Several tests use the same runs. */
function runsWith(fault: string): readonly Run[] {
  const runs = byFault.get(fault) ?? seeds.map((seed) => simulate({ ...usual, seed, faults: [fault] }));
  byFault.set(fault, runs);
  return runs;
}

function total(runs: readonly Run[], count: (run: Run) => number | undefined): number {
  return runs.reduce((sum, run) => sum + (count(run) ?? 0), 0);
}

function ends(runs: readonly Run[], type: string): number {
  return total(runs, ({ history }) => history.filter((event) => event.type === type).length);
}

function processes({ history }: Run): number {
  return new Set(history.map(({ process }) => process)).size;
}

const quiet = runsWith("none");
/** Runs without stale reads, because each stale read counts as an earlier one by another process. */
const upToDate = quiet.filter(({ reached }) => (reached["reads-stale"] ?? 0) === 0);

test("without faults, clients get an answer to each request, one after the other, and repeat none", () => {
  expect(ends(quiet, "ok")).toBeGreaterThan(100);
  expect(ends(quiet, "ok")).toBe(ends(quiet, "invoke"));
  expect(total(quiet, ({ reached }) => reached["repeated-requests"])).toBe(0);
  expect(upToDate.length).toBeGreaterThan(1);
  for (const run of upToDate) expect(processes(run)).toBe(run.clients);
});

describe.each(["impatience", "fickleness", "repetition", "departure", "crowding"])("%s", (name) => {
  const runs = runsWith(name);

  test("occurs, and breaks no rule", () => {
    for (const { seed, violation } of runs) expect(violation, `seed ${seed}`).toBeUndefined();
    expect(runs.filter(({ faults }) => (faults[name] ?? 0) > 0).length).toBeGreaterThan(seeds.length / 3);
    for (const { faults } of runs) expect(Object.keys(faults).filter((each) => each !== name)).toEqual([]);
  });
});

test("a client that cancels requests leaves operations with an unknown outcome", () => {
  const runs = runsWith("fickleness");
  expect(ends(runs, "info")).toBeGreaterThan(0);
  expect(ends(runs, "info") + ends(runs, "fail")).toBe(total(runs, ({ faults }) => faults["fickleness"]));
});

test("an impatient client gives up slow requests", () => {
  const runs = seeds.map((seed) => simulate({ ...usual, seed, faults: ["impatience", "partition"] }));
  expect(total(runs, ({ faults }) => faults["impatience"])).toBeGreaterThan(0);
  expect(ends(runs, "info")).toBeGreaterThan(0);
});

test("repeated requests reach other proposers, and do not run again", () => {
  expect(total(runsWith("repetition"), ({ reached }) => reached["repeated-requests"])).toBeGreaterThan(0);
});

test("a client that has left returns with a new session", () => {
  const opened = (fault: string): number => {
    let count = 0;
    const simulation = simulationOf(
      newMultiProtocol({
        session: (options) => {
          count += 1;
          return new Session(options);
        },
      }),
    );
    const departures = total(
      seeds.map((seed) => simulation.run({ ...usual, seed, faults: [fault] })),
      ({ faults, clients }) => clients + (faults["departure"] ?? 0),
    );
    expect(count).toBe(departures);
    return count;
  };
  expect(opened("departure")).toBeGreaterThan(opened("none"));
});

test("a returning client has a new address, so it gets no replies of the old one", () => {
  for (const fault of ["none", "departure"]) {
    const senders = seeds.map(() => new Set<number>());
    const runs = seeds.map((seed, index) =>
      simulate({
        ...usual,
        seed,
        faults: [fault],
        sent: (_at, from) => {
          if (roleOf(from) === "client") senders[index]?.add(from);
        },
      }),
    );
    const more = senders.reduce((sum, { size }) => sum + size, 0) - total(runs, ({ clients }) => clients);
    const departures = total(runs, ({ faults }) => faults["departure"]);
    expect(departures > 0).toBe(fault === "departure");
    expect(more > 0).toBe(fault === "departure");
    // A client that leaves again before it has sent a message does not count.
    expect(more).toBeLessThanOrEqual(departures);
  }
});

test("a client with `crowding` has several operations under way at the same time", () => {
  const most = ({ history, clients }: Run): number => {
    let open = 0;
    let highest = 0;
    for (const { type } of history) {
      open += type === "invoke" ? 1 : -1;
      highest = Math.max(highest, open);
    }
    return highest - clients;
  };
  expect(Math.max(...upToDate.map(most))).toBeLessThanOrEqual(0);
  expect(Math.max(...runsWith("crowding").map(most))).toBeGreaterThan(1);
});
