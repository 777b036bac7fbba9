import { nodeOf, roleOf, type Role } from "@synod/protocol";
import { newMultiProtocol, type MultiParts } from "../src/protocols/multi/multi.ts";
import { Clock } from "../src/base/clock.ts";
import type { Fault, Victim } from "../src/faults/fault.ts";
import { Randomness } from "../src/base/randomness.ts";
import { Tally } from "../src/base/tally.ts";
import { World } from "../src/world.ts";
import { kindOf } from "./faulty-network.ts";

/** A message that a role or a client has sent. */
export interface Sent {
  readonly at: number;
  readonly role: Role;
  readonly node: number;
  readonly to: number;
  readonly kind: string;
}

/** Three started nodes of Multi-Paxos. A test begins the faults. */
export function newSmallWorld(
  placement: "role" | "node" = "role",
  seed = 1,
  { membersChange = false, ...replaced }: Partial<MultiParts> & { readonly membersChange?: boolean } = {},
) {
  const randomness = new Randomness(seed);
  const clock = new Clock();
  const reached = new Tally();
  const violations: string[] = [];
  const report = (checker: string, message: string): void => {
    violations.push(`${checker}: ${message}`);
  };
  const protocol = newMultiProtocol(replaced);
  const sent: Sent[] = [];
  const world = new World({
    protocol,
    cast: protocol.cast({
      randomness: randomness.stream("cast"),
      nodes: 3,
      liars: undefined,
      machine: undefined,
      workload: undefined,
      report,
      reached,
      membersChange,
      locksAndWatches: false,
      leasesAndTransactions: false,
      now: () => clock.now,
      cornerCases: false,
      isMild: false,
      longValues: false,
      separateNodes: false,
    }),
    machines: {
      placement,
      blocking: false,
      latencyMicroseconds: { least: 500, most: 2000 },
      syncMicroseconds: { least: 500, most: 2000 },
      signingMicroseconds: 0,
      sparing: false,
      sharesMemory: false,
    },
    randomness,
    clock,
    report,
    reached,
    sent: (from, to, { kind }) => {
      sent.push({ at: clock.now, role: roleOf(from), node: nodeOf(from), to: nodeOf(to), kind });
    },
  });
  world.begin();
  return {
    world,
    sent,
    reached,
    violations,
    pass(microseconds: number): void {
      const end = clock.now + microseconds;
      clock.at(end, () => undefined);
      while (clock.step(end));
    },
    begin: (fault: Fault): (() => void) => kindOf(fault.name).begin(fault, world, randomness.stream("fault")),
    victim(node: number): Victim {
      const victim = world.victims.get(node);
      if (victim === undefined) throw new Error(`there is no node ${node}`);
      return victim;
    },
    /** The node whose proposer sent the last heartbeat. */
    leader(): number {
      return sent.findLast(({ kind }) => kind === "Heartbeat")?.node ?? 0;
    },
    /** How many processes of a node are up. */
    up(node: number): number {
      return [...this.victim(node).processes.values()].filter(({ isUp }) => isUp).length;
    },
  };
}
