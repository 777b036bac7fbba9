/** The time of a lease of 10 s, as a replica counts it through outages and elections. */
import { jsonMachine } from "@synod/machines";
import { encodeOpen, Replica, RequestWriter } from "@synod/replica";
import { newStore } from "@synod/store";
import { encodeGrant, encodeLease, encodeLeases, encodeRenew, readLease, readLeases } from "@synod/store/internal";
import { ByteReader, ByteWriter } from "@synod/wire";
import { expect, test, vi } from "vitest";
import { DueProposals } from "../src/internal.ts";

function leased(count = 1n) {
  const machine = newStore();
  const replica = new Replica({ machine, node: 1 });
  const sender = { client: 56, replyTo: 1 };
  let ticks = 0;
  let sequence = 0;
  const proposed: Uint8Array[] = [];
  const proposals = new DueProposals(replica, {
    clock: () => ticks,
    hearsLeader: true,
    propose: ({ command }) => {
      proposed.push(command);
      apply(command);
    },
  });
  const apply = (value: Uint8Array): void => replica.apply(replica.appliedSlot + 1, value, () => undefined);
  const run = (write: (command: ByteWriter) => void): void => {
    const request = new RequestWriter();
    request.begin({ ...sender, session: 1, sequence: (sequence += 1), acknowledged: sequence });
    request.add(write);
    apply(request.take());
  };
  apply(encodeOpen(sender, 1));
  for (let id = 5n; id < 5n + count; id++) run((command) => encodeGrant(command, id, 10));
  return {
    proposed,
    ask(write: (query: ByteWriter) => void): ByteReader {
      const query = new ByteWriter();
      const reply = new ByteWriter();
      write(query);
      machine.query(new ByteReader(query.view()), reply);
      return new ByteReader(reply.view());
    },
    renew: () => run((command) => encodeRenew(command, 5n)),
    /** Lets seconds pass, with the heartbeats of a ballot or without a leader. Returns whether the lease has ended. */
    pass(seconds: number, ballot?: number): boolean {
      for (const end = ticks + 100 * seconds; ticks < end; ticks += 5) {
        if (ballot !== undefined) proposals.heard({ kind: "Heartbeat", ballot });
        proposals.tick();
      }
      return proposed.length > 0;
    },
  };
}

test("time without a leader does not count", () => {
  const { pass } = leased();
  expect([pass(6, 1), pass(60), pass(3.5, 1), pass(1, 1)]).toEqual([false, false, false, true]);
});

test("nor does the time in which only a deposed leader is heard", () => {
  const { pass } = leased();
  expect([pass(6, 2), pass(60, 1), pass(3.5, 2), pass(1, 2)]).toEqual([false, false, false, true]);
});

test("an election gives a lease its full time again, but only once between two renewals", () => {
  const { pass } = leased();
  expect([pass(9, 1), pass(6, 2), pass(3.5, 3), pass(1, 4)]).toEqual([false, false, false, true]);
  const renewed = leased();
  renewed.pass(1, 1);
  renewed.pass(1, 2);
  renewed.renew();
  expect([renewed.pass(9, 2), renewed.pass(9.5, 3), renewed.pass(1, 3)]).toEqual([false, false, true]);
});

test("a renewal between two heartbeats gets its full time", () => {
  const { pass, renew } = leased();
  pass(1, 1);
  pass(0.5);
  renew();
  pass(0.25);
  expect([pass(9.7, 1), pass(0.6, 1)]).toEqual([false, true]);
});

test("the remaining time of a lease also passes between two checks, but not without a leader", () => {
  const { pass, ask } = leased();
  const remainingAfter = (seconds: number, ballot?: number): number => {
    pass(seconds, ballot);
    return readLease(ask((query) => encodeLease(query, 5n, false))).remainingSeconds;
  };
  expect([remainingAfter(1, 1), remainingAfter(0.1, 1), remainingAfter(0.1, 1)]).toEqual([9, 8.9, 8.8]);
  expect(remainingAfter(60)).toBeGreaterThanOrEqual(8.8);
});

test("thousands of leases end in several proposals, which follow each other soon", () => {
  const { pass, ask, proposed } = leased(4500n);
  expect([pass(10, 1), pass(0.3, 1)]).toEqual([false, true]);
  expect([proposed.length, readLeases(ask(encodeLeases))]).toEqual([5, []]);
});

test("a command that is due before the first election is proposed with the first heartbeat", () => {
  const machine = jsonMachine({ name: "early/1", initial: () => 0, apply: () => 0 });
  const due = () => [{ name: "begin", afterMs: 0, write: (command: ByteWriter) => command.u8(1) }];
  const replica = new Replica({ machine: Object.assign(machine, { due }), node: 1 });
  const proposedAt: number[] = [];
  let ticks = 0;
  const propose = () => void proposedAt.push(ticks);
  const proposals = new DueProposals(replica, { clock: () => ticks, hearsLeader: true, propose });
  for (; ticks < 100; ticks += 5) {
    if (ticks >= 30) proposals.heard({ kind: "Heartbeat", ballot: 1 });
    proposals.tick();
  }
  expect(proposedAt).toEqual([30]);
});

test("a machine whose `due` throws halts its replica, and not the thread", () => {
  const machine = jsonMachine({ name: "late/1", initial: () => 0, apply: () => 0 });
  const due = (): never => {
    throw new Error("no list");
  };
  const replica = new Replica({ machine: Object.assign(machine, { due }), node: 1 });
  new DueProposals(replica, { clock: () => 0, propose: () => expect.unreachable() }).tick();
  expect(replica.halted?.message).toMatch(/^due of the state machine late\/1 failed: no list; this replica has halted/);
});

test.for([
  { sizeBytes: 100, checks: 4 },
  { sizeBytes: 20_000, checks: 16 },
])("a proposal of $sizeBytes bytes leads to $checks checks in a second", ({ sizeBytes, checks }) => {
  const machine = jsonMachine({ name: "once/1", initial: () => 0, apply: () => 0 });
  const write = (command: ByteWriter): void => command.raw(new Uint8Array(sizeBytes));
  const due = vi.fn(() => [{ name: "once", afterMs: 0, write }]);
  const replica = new Replica({ machine: Object.assign(machine, { due }), node: 1 });
  let ticks = 0;
  const proposals = new DueProposals(replica, { clock: () => ticks, propose: () => undefined });
  for (; ticks < 100; ticks++) proposals.tick();
  expect(due).toHaveBeenCalledTimes(checks);
});

test("all time counts for a host that does not report heartbeats", () => {
  const machine = jsonMachine({ name: "late/1", initial: () => 0, apply: () => 0 });
  const due = () => [{ name: "end", afterMs: 5000, write: (command: ByteWriter) => command.u8(1) }];
  const replica = new Replica({ machine: Object.assign(machine, { due }), node: 1 });
  const proposedAt: number[] = [];
  let ticks = 0;
  const proposals = new DueProposals(replica, { clock: () => ticks, propose: () => void proposedAt.push(ticks) });
  for (; ticks <= 500; ticks += 250) proposals.tick();
  expect(proposedAt).toEqual([500]);
});
