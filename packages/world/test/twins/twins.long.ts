/** Both Byzantine protocols with nodes that run twice, and with clients that do not send the same to all nodes. */
import { limits, type NodeRole, type ReplicaDelivery, type RoleMachine, type Timing } from "@synod/protocol";
import type { Bounds } from "@synod/protocol/internal";
import * as byzantine from "@synod/protocol/internal/byzantine";
import * as fastByzantine from "@synod/protocol/internal/fast-byzantine";
import { describe, expect, test } from "vitest";
import { TwinWorld, type TwinProtocol } from "./twin-world.ts";

const timing: Timing = { heartbeatTicks: 3, electionTicks: 8, retryTicks: 2, catchUpTicks: 2 };
const bounds: Bounds = { ...limits, windowSlots: 8 };

function digest(bytes: Uint8Array): Uint8Array {
  let hash = 0x811c9dc5;
  for (const byte of bytes) hash = Math.imul(hash ^ byte, 0x01000193);
  return Uint8Array.of(bytes.length, hash, hash >>> 8, hash >>> 16, hash >>> 24);
}

function byzantineRole(role: NodeRole, node: number): RoleMachine<byzantine.Message, byzantine.Entry, ReplicaDelivery> {
  const configuration = byzantine.configurationOf(4, digest, { limits: bounds, timing });
  if (role === "proposer") return new byzantine.Proposer(configuration, node);
  return role === "acceptor" ? new byzantine.Acceptor(configuration, node) : new byzantine.Learner(configuration, node);
}

function fastByzantineRole(
  role: NodeRole,
  node: number,
): RoleMachine<fastByzantine.Message, fastByzantine.Entry, ReplicaDelivery> {
  const configuration = fastByzantine.configurationOf(6, { limits: bounds, timing });
  if (role === "proposer") return new fastByzantine.Proposer(configuration, node, digest);
  if (role === "acceptor") return new fastByzantine.Acceptor(configuration, node, digest);
  return new fastByzantine.Learner(configuration, node, digest);
}

const byzantineTwins: TwinProtocol<byzantine.Message, byzantine.Entry> = {
  nodes: 4,
  seals: byzantine.newSeals(digest),
  newRole: byzantineRole,
  request: (command) => ({ kind: "Request", sequence: 1, command }),
};
const fastByzantineTwins: TwinProtocol<fastByzantine.Message, fastByzantine.Entry> = {
  nodes: 6,
  seals: fastByzantine.seals,
  newRole: fastByzantineRole,
  request: (command) => ({ kind: "Request", sequence: 1, command }),
};

/** The public members of a world, which are the same for both protocols. */
type AnyWorld = Omit<TwinWorld<byzantine.Message, byzantine.Entry>, never>;
const protocols = [
  {
    name: "byzantine",
    nodes: byzantineTwins.nodes,
    newWorld: (seed: number, liars: number): AnyWorld => new TwinWorld(byzantineTwins, seed, liars),
  },
  {
    name: "fast-byzantine",
    nodes: fastByzantineTwins.nodes,
    newWorld: (seed: number, liars: number): AnyWorld => new TwinWorld(fastByzantineTwins, seed, liars),
  },
];

/** The first four bytes of a command are the number of bytes that follow. */
function command(number: number): Uint8Array {
  return Uint8Array.of(2, 0, 0, 0, number, number >>> 8);
}

function run(world: AnyWorld, ticks: number): void {
  for (let tick = 1; tick <= ticks && world.disagreement === undefined; tick++) {
    if (tick % 2 === 0) world.request(1, command(tick));
    world.tick();
  }
}

describe.each(protocols)("$name", ({ nodes, newWorld }) => {
  test("honest learners agree if one node is a twin, and continue when the twin is silent", () => {
    let slots = 0;
    let ballots = 0;
    for (let seed = 1; seed <= 3; seed++) {
      const world = newWorld(seed, 1);
      run(world, 300);
      expect([seed, world.disagreement]).toEqual([seed, undefined]);
      slots += world.learned.size;
      ballots += world.ballot;
      world.endFaults();
      const last = command(60_000);
      for (let tick = 0; tick < 3000 && !world.isLearned(last); tick++) {
        if (tick % 5 === 0) world.request(2, last);
        world.calmTick();
      }
      expect([seed, world.isLearned(last), world.disagreement]).toEqual([seed, true, undefined]);
    }
    // The runs must have chosen values and replaced leaders.
    expect(slots).toBeGreaterThan(50);
    expect(ballots).toBeGreaterThan(12);
  });

  test("honest learners disagree in some run if there is one twin too many", () => {
    const isFound = Array.from({ length: 40 }, (_, index) => index + 1).some((seed) => {
      const world = newWorld(seed, 2);
      run(world, 200);
      return world.disagreement !== undefined;
    });
    expect(isFound).toBe(true);
  });

  test("a client that sends each request only to the leader delays other clients, but cannot stop them", () => {
    const world = newWorld(1, 0);
    world.endFaults();
    let longestTicks = 0;
    for (let number = 1; number <= 20; number++) {
      const requested = command(number);
      let ticks = 0;
      for (; ticks < 400 && !world.isLearned(requested); ticks++) {
        if (ticks % 5 === 0) {
          world.request(9, command(30_000 + world.ballot), [((world.ballot - 1) % nodes) + 1]);
          world.request(1, requested);
        }
        world.calmTick();
      }
      expect([number, world.isLearned(requested)]).toEqual([number, true]);
      longestTicks = Math.max(longestTicks, ticks);
    }
    // This client has several leaders replaced.
    expect(world.ballot).toBeGreaterThan(3);
    expect(longestTicks).toBeGreaterThan(timing.electionTicks);
  });
});
