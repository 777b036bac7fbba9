/**
 * Simulates Fast Paxos with a replicated state machine, whose clients send their requests to the acceptors.
 */
import { Replication } from "@synod/driver";
import { countAcceptors, isPhase2Quorum, noSuchRole, type Random, type RoleMachine } from "@synod/protocol/internal";
import * as fast from "@synod/protocol/internal/fast";
import { newKeyValueMachine } from "@synod/store";
import type { Randomness } from "../../base/randomness.ts";
import type { BallotRules } from "../../check/ballot-rules.ts";
import { ConsensusChecker } from "../../check/consensus.ts";
import type { Cast, Setting, SimulatedProtocol } from "../../protocol.ts";
import { drawLeaderTimes } from "../stores/leader-times.ts";
import { drawLimits } from "../stores/limits.ts";
import { ReplicaCheckers } from "../stores/replica-checkers.ts";
import { drawPaceByBytes, Replicas } from "../stores/replicas.ts";
import { steadyLeader, storeCast } from "../stores/store-cast.ts";
import { FastWatcher } from "./watcher.ts";

type FastCast = Cast<fast.Message, fast.Entry, fast.Delivery>;
export type FastProtocol = SimulatedProtocol<fast.Message, fast.Entry, fast.Delivery>;
export type FastRole = RoleMachine<fast.Message, fast.Entry, fast.Delivery>;

/** The parts of a run of Fast Paxos. All are real, unless an exhibit of the museum replaces one. */
export interface FastParts {
  configuration(configuration: fast.Configuration): fast.Configuration;
  proposer(configuration: fast.Configuration, node: number, random: Random): FastRole;
  acceptor(configuration: fast.Configuration, node: number): FastRole;
  /** Observes a learner between it and its driver. */
  learner(learner: fast.Learner, configuration: fast.Configuration, node: number): FastRole;
}

const realParts: FastParts = {
  configuration: (configuration) => configuration,
  proposer: (configuration, node, random) => new fast.Proposer(configuration, node, random),
  acceptor: (configuration, node) => new fast.Acceptor(configuration, node),
  learner: (learner) => learner,
};

const leastWindowSlots = 4;

/** @param replaced parts that replace the real ones */
export function newFastProtocol(replaced: Partial<FastParts> = {}): FastProtocol {
  const parts = { ...realParts, ...replaced };
  return {
    name: "fast",
    layout: fast.layout,
    asEntry: fast.asEntry,
    slotOf: fast.slotOf,
    seconds: [1, 2],
    newMachine: newKeyValueMachine,
    cast: (setting) => castOf(setting, parts),
  };
}

/** A fast ballot may have more than one value, and needs a fast quorum. */
export function fastBallots(quorums: fast.FastQuorums): BallotRules {
  return {
    hasFast: true,
    isChosenBy: (ballot, voters) =>
      fast.isFast(ballot) ? countAcceptors(voters) >= quorums.fast : isPhase2Quorum(quorums, voters),
    isFast: fast.isFast,
    isPickedByAcceptors: (ballot) => fast.recoversItself(ballot - 1),
    ownerOf: (ballot) => fast.ownerOf(ballot, quorums.acceptors),
    promiseOf: fast.lowestOfTerm,
  };
}

function castOf(setting: Setting, parts: FastParts): FastCast {
  const { randomness, report, reached, machine } = setting;
  const sound = drawConfiguration(randomness, setting.nodes, setting.workload === undefined);
  const configuration = parts.configuration(sound);
  const { nodes, quorums, limits } = configuration;
  const spareNodes = nodes.length - Math.max(quorums.phase1, quorums.phase2);
  const checkers = new ReplicaCheckers({
    newConsensus: (to, asked) => new ConsensusChecker(quorums, to, asked, fastBallots(quorums)),
    mayBeLost: spareNodes,
    logBytes: limits.logBytes,
    report,
    reached,
  });
  const replicas = new Replicas<fast.Message, fast.Entry>({
    newReplica: (node) => checkers.watchedReplica({ machine: machine?.() ?? checkers.newStore(), node }),
    replication: (options) => new Replication(options),
    pace: drawPaceByBytes(randomness),
    reached,
  });
  return {
    ...storeCast({ setting, nodes, checkers, replicas, clients: { access: () => fast.accessOf(configuration) } }),
    spareNodes,
    leaderNodes: quorums.phase2,
    timing: configuration.timing,
    progressTicks: 3000,
    stability: steadyLeader(checkers, reached),
    watcher: new FastWatcher({ checkers, reached, survivingSnapshot: replicas.survivingSnapshot }),
    newRole(role, node, { random }) {
      switch (role) {
        case "proposer":
          return parts.proposer(configuration, node, random);
        case "acceptor":
          return parts.acceptor(configuration, node);
        case "learner":
          return parts.learner(replicas.learns(node, new fast.Learner(configuration, node)), configuration, node);
        default:
          return noSuchRole(role);
      }
    },
  };
}

/** @param ownWorkload whether the clients' requests are known to be small */
function drawConfiguration(
  randomness: Randomness,
  given: number | undefined,
  ownWorkload: boolean,
): fast.Configuration {
  const count = given ?? randomness.pick([4, 4, 4, 4, 5, 5, 3, 1]);
  const times = drawLeaderTimes(randomness);
  return fast.configurationOf(count, {
    quorums: drawQuorums(randomness, count),
    recovery: randomness.pick(["coordinated", "uncoordinated"]),
    // In a short run, the leader should switch between fast and classic ballots more than once.
    fallBack: randomness.pick([
      fast.fallBack,
      { windowSlots: 8, mostCollisions: 2, classicTicks: 40 },
      { windowSlots: 4, mostCollisions: 4, classicTicks: 100 },
    ]),
    timing: times,
    limits: roomy(drawLimits(randomness.stream("limits"), ownWorkload)),
  });
}

/** If acceptors could vote only in one slot at a time, every request would collide. */
function roomy(drawn: fast.Bounds): fast.Bounds {
  const windowSlots = Math.max(drawn.windowSlots, leastWindowSlots);
  return { ...drawn, windowSlots, learnerSlots: Math.max(drawn.learnerSlots, windowSlots) };
}

/** Draws any sizes that the quorum rule allows. */
function drawQuorums(randomness: Randomness, count: number): fast.FastQuorums {
  if (count < 3 || randomness.chance(0.6)) return fast.fastMajority(count);
  const phase1 = randomness.integer(2, count - 1);
  const phase2 = count - phase1 + 1;
  const least = Math.floor((2 * count - phase1) / 2) + 1;
  return fast.fastQuorums(count, phase1, randomness.integer(phase2, count), randomness.integer(least, count));
}
