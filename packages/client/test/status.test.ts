import type { RoleState } from "@synod/client";
import { expect, test } from "vitest";
import { showBytes, showStatus } from "@synod/client/internal/prompt";

function state(role: RoleState["role"], status: Record<string, string | number> | undefined, thread = 1): RoleState {
  const report = status === undefined ? undefined : { node: 1, role, thread, status };
  return { node: 1, role, running: report !== undefined, failure: undefined, report };
}

test("the table has a row for each role, and names the leader", () => {
  const roles = [
    state("proposer", { state: "leading", ballot: 4, commitPoint: 7, logBytes: 69, syncs: 1, utilization: 0.126 }, 11),
    state("acceptor", { ballot: 4, chosenThrough: 6, highestSlot: 7, logBytes: 2048, syncs: 12, utilization: 1 }, 12),
    state("learner", { ballot: 0, delivered: 7, logBytes: 32, syncs: 0, utilization: 0 }, 13),
  ];
  expect(showStatus({ leader: 1, roles, sentMessages: 0 })).toBe(
    [
      "node  role      thread  state    ballot  slots                log      syncs  busy",
      "1     proposer  11      leading  4       chosen through 7     69 B     1      13 %",
      "1     acceptor  12      up       4       accepted through 7   2.0 KiB  12     100 %",
      "1     learner   13      up       -       delivered through 7  32 B     0      0 %",
      "leader: node 1",
    ].join("\n"),
  );
});

test("the table shows roles that are down, and that there is no leader", () => {
  expect(showStatus({ leader: 0, roles: [state("learner", undefined)], sentMessages: 0 }).split("\n")).toEqual([
    "node  role     thread  state  ballot  slots  log  syncs  busy",
    "1     learner  -       down",
    "no leader",
  ]);
});

test("the table says so if a node follows a leader that does not answer", () => {
  const follower = state("proposer", { leader: 2 });
  const other = { ...state("proposer", { leader: 0 }), node: 2 };
  const lastLine = (roles: readonly RoleState[]) =>
    showStatus({ leader: 0, roles, sentMessages: 0 }).split("\n").at(-1);
  expect(lastLine([follower])).toBe("no leader answers this client, but node 1 follows node 2");
  expect(lastLine([follower, other])).toBe("no leader");
});

test("the reason why a role does not start is shown, and does not widen the columns", () => {
  const up = state("acceptor", { ballot: 4, chosenThrough: 6, highestSlot: 7, logBytes: 0, syncs: 12 }, 12);
  const lost = { ...state("proposer", undefined), failure: "node-1/proposer/log: the log is missing" };
  expect(
    showStatus({ leader: 0, roles: [lost, up], sentMessages: 0 })
      .split("\n")
      .slice(0, 3),
  ).toEqual([
    "node  role      thread  state  ballot  slots               log  syncs  busy",
    "1     proposer  -       down: node-1/proposer/log: the log is missing",
    "1     acceptor  12      up     4       accepted through 7  0 B  12     0 %",
  ]);
});

test("nodes that have left or are about to join do not count as members", () => {
  const of = (node: number, membership: number, members: string): RoleState => {
    const status = { state: "following", ballot: 4, commitPoint: 7, membership, members };
    return {
      ...state("proposer", undefined),
      node,
      running: true,
      report: { node, role: "proposer", thread: 1, status },
    };
  };
  const roles = [of(1, 2, "1,2"), of(2, 1, "1,2,3"), of(3, 1, "1,2,3")];
  const shown = showStatus({ leader: 1, roles, sentMessages: 0 }).split("\n");
  expect(shown.slice(1, -1).map((line) => line.split(/ {2,}/)[3])).toEqual(["following", "following", "no member"]);
});

test("the table shows open transactions with their locks, and the primary", () => {
  const transaction = { underWay: 2, outcomes: 9, owed: 1 };
  const roles = [
    state("participant", { keys: 3, locks: 4, open: 1, inDoubt: 2, outcomes: 9, bytes: 10 }),
    state("coordinator", transaction),
    state("proposer", { ...transaction, ballot: 0 }),
    state("acceptor", { undecided: 5, outcomes: 9, owed: 1 }),
    state("view-server", { view: 3, primary: 2, backup: 0, acknowledged: 1 }),
    state("server", { is: "primary", view: 3, alone: 0, underWay: 6, keys: 1 }),
  ];
  const table = showStatus({ leader: 0, roles, sentMessages: 0 });
  const shown = table.split("\n").map((line) => line.split(/ {2,}/)[5]);
  expect(shown.slice(1, -1)).toEqual([
    "4 locks, 2 in doubt",
    "2 under way",
    "2 under way",
    "5 undecided",
    "view 3: primary 2, backup 0",
    "primary of view 3, 6 under way",
  ]);
});

test.each([
  [0, "0 B"],
  [1023, "1023 B"],
  [1024, "1.0 KiB"],
  [1536, "1.5 KiB"],
  [1024 ** 2 * 16, "16.0 MiB"],
  [1024 ** 3 * 2048, "2048.0 GiB"],
])("%d bytes are %s", (bytes, shown) => {
  expect(showBytes(bytes)).toBe(shown);
});
