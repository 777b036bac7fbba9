/** Simulates Generalized Paxos with the replicated state machine, its sessions, snapshots and clients. */
import { Replication } from "@synod/driver";
import { noSuchRole, type QuorumSystem, type Random, type RoleMachine } from "@synod/protocol/internal";
import * as generalized from "@synod/protocol/internal/generalized";
import { newInterference, Replica } from "@synod/replica/internal";
import { newKeyValueMachine } from "@synod/store/internal";
import type { Randomness } from "../../base/randomness.ts";
import { HistoriesChecker } from "../../check/histories.ts";
import type { Cast, Setting, SimulatedProtocol } from "../../protocol.ts";
import { drawLeaderTimes } from "../stores/leader-times.ts";
import { ReplicaCheckers } from "../stores/replica-checkers.ts";
import { drawPaceByBytes, Replicas } from "../stores/replicas.ts";
import { steadyLeader, storeCast } from "../stores/store-cast.ts";
import { drawHistoryLimits } from "./limits.ts";
import { GeneralizedWatcher } from "./watcher.ts";

export type GeneralizedRole = RoleMachine<generalized.Message, generalized.Entry, generalized.Delivery>;
export type GeneralizedProtocol = SimulatedProtocol<generalized.Message, generalized.Entry, generalized.Delivery>;
type GeneralizedCast = Cast<generalized.Message, generalized.Entry, generalized.Delivery>;

/** The parts of a run of Generalized Paxos. All are real, unless an exhibit of the museum replaces one. */
export interface GeneralizedParts {
  configuration(configuration: generalized.Configuration): generalized.Configuration;
  /** Decides which commands interfere, from the point of view of the roles. */
  interference(interference: generalized.Interference): generalized.Interference;
  proposer(
    configuration: generalized.Configuration,
    interference: generalized.Interference,
    node: number,
    random: Random,
  ): GeneralizedRole;
  acceptor(configuration: generalized.Configuration, node: number): GeneralizedRole;
  /** Observes a learner between it and its driver. */
  learner(learner: generalized.Learner, configuration: generalized.Configuration, node: number): GeneralizedRole;
  replica(options: ConstructorParameters<typeof Replica>[0]): Replica;
}

const realParts: GeneralizedParts = {
  configuration: (configuration) => configuration,
  interference: (interference) => interference,
  proposer: (configuration, interference, node, random) =>
    new generalized.Proposer(configuration, interference, node, random),
  acceptor: (configuration, node) => new generalized.Acceptor(configuration, node),
  learner: (learner) => learner,
  replica: (options) => new Replica(options),
};

/** @param replaced parts that replace the real ones */
export function newGeneralizedProtocol(replaced: Partial<GeneralizedParts> = {}): GeneralizedProtocol {
  const parts = { ...realParts, ...replaced };
  return {
    name: "generalized",
    layout: generalized.layout,
    asEntry: generalized.asEntry,
    slotOf: generalized.slotOf,
    seconds: [1, 4],
    newMachine: newKeyValueMachine,
    cast: (setting) => castOf(setting, parts),
  };
}

function castOf(setting: Setting, parts: GeneralizedParts): GeneralizedCast {
  const { randomness, report, reached, machine = newKeyValueMachine } = setting;
  const sound = drawConfiguration(randomness, setting.nodes, setting.workload === undefined);
  const configuration = parts.configuration(sound);
  const { nodes, quorums } = configuration;
  const mayBeLost = nodes.length - Math.max(quorums.phase1, quorums.phase2);
  const interference = newInterference(machine());
  const toldInterference = parts.interference(interference);
  const checkers = new ReplicaCheckers<HistoriesChecker>({
    newConsensus: (to, values) => new HistoriesChecker({ quorums, interference, report: to, values, reached }),
    unordered: (histories) => histories,
    mayBeLost,
    logBytes: sound.limits.logBytes,
    report,
    reached,
  });
  const replicas = new Replicas<generalized.Message, generalized.Entry>({
    newReplica: (node) => checkers.watchedReplica({ machine: machine(), node, unordered: true }, parts.replica),
    replication: (options) => new Replication(options),
    pace: drawPaceByBytes(randomness),
    reached,
  });
  return {
    ...storeCast({ setting, nodes, checkers, replicas, clients: { access: () => generalized.accessOf(nodes) } }),
    spareNodes: mayBeLost,
    leaderNodes: Math.max(quorums.phase1, quorums.phase2),
    timing: configuration.timing,
    progressTicks: 3000,
    stability: steadyLeader(checkers, reached),
    watcher: new GeneralizedWatcher({
      checkers,
      nodes: nodes.length,
      reached,
      survivingSnapshot: replicas.survivingSnapshot,
    }),
    newRole(role, node, { random }) {
      switch (role) {
        case "proposer":
          return parts.proposer(configuration, toldInterference, node, random);
        case "acceptor":
          return parts.acceptor(configuration, node);
        case "learner":
          return parts.learner(
            replicas.learns(node, new generalized.Learner(configuration, toldInterference, node)),
            configuration,
            node,
          );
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
): generalized.Configuration {
  const count = given ?? randomness.pick([4, 4, 4, 4, 5, 7, 3, 2, 1]);
  const times = drawLeaderTimes(randomness);
  return generalized.configurationOf(count, {
    quorums: drawQuorums(randomness, count),
    // In a short run, the leader should switch between fast and classic ballots more than once.
    fallBack: randomness
      .stream("fall-back")
      .pick([
        generalized.fallBack,
        { windowCommands: 8, mostCollisions: 1, classicTicks: 40 },
        { windowCommands: 64, mostCollisions: 3, classicTicks: 100 },
      ]),
    timing: times,
    limits: drawHistoryLimits(randomness.stream("limits"), ownWorkload),
  });
}

/** Draws the smallest possible quorums of phase 2, or larger ones together with smaller quorums of phase 1. */
function drawQuorums(randomness: Randomness, count: number): QuorumSystem {
  const least = generalized.leastQuorums(count);
  if (randomness.chance(0.6)) return least;
  const phase2 = randomness.integer(Math.floor(count / 2) + 1, count);
  return generalized.fastQuorums(count, Math.max(1, 2 * count - 2 * phase2 + 1), phase2);
}
