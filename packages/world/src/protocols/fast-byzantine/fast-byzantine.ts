/**
 * Simulates Fast Byzantine Paxos. Some nodes of a run lie, and nothing is expected of them. The others must agree, keep
 * their promises, and serve the clients.
 */
import { Replication } from "@synod/driver";
import { noSuchRole, timing, type Access, type RoleMachine, type Seals } from "@synod/protocol/internal";
import * as fastByzantine from "@synod/protocol/internal/fast-byzantine";
import { Replica } from "@synod/replica";
import { quickDigest } from "@synod/stage";
import { newKeyValueMachine } from "@synod/store";
import type { Randomness } from "../../base/randomness.ts";
import { LearnedLogsChecker } from "../../check/learned-logs.ts";
import { SlotVotesChecker } from "../../check/slot-votes.ts";
import { requireEveryMemory } from "../../nodes/memory.ts";
import type { Cast, Setting, SimulatedProtocol } from "../../protocol.ts";
import { drawLiars, Liars } from "../stores/liars.ts";
import { drawLimits } from "../stores/limits.ts";
import { ReplicaCheckers } from "../stores/replica-checkers.ts";
import { drawPaceBySlots, Replicas } from "../stores/replicas.ts";
import { realLogParts } from "../stores/role-log.ts";
import { storeCast } from "../stores/store-cast.ts";
import { fastByzantineTongue } from "./tongue.ts";
import { FastByzantineWatcher } from "./watcher.ts";

type FastByzantineCast = Cast<fastByzantine.Message, fastByzantine.Entry, fastByzantine.Delivery>;
export type FastByzantineProtocol = SimulatedProtocol<
  fastByzantine.Message,
  fastByzantine.Entry,
  fastByzantine.Delivery
>;
export type FastByzantineRole = RoleMachine<fastByzantine.Message, fastByzantine.Entry, fastByzantine.Delivery>;

/** The parts of a run of Fast Byzantine Paxos. All are real, unless an exhibit of the museum replaces one. */
export interface FastByzantineParts {
  configuration(configuration: fastByzantine.Configuration): fastByzantine.Configuration;
  proposer(configuration: fastByzantine.Configuration, node: number): FastByzantineRole;
  acceptor(configuration: fastByzantine.Configuration, node: number): FastByzantineRole;
  learner(configuration: fastByzantine.Configuration, node: number): fastByzantine.Learner;
  readonly seals: Seals<fastByzantine.Message>;
  /** How many nodes lie, given the drawn or requested number. */
  liars(count: number): number;
  /** How clients use the protocol. */
  access(access: Access): Access;
}

const realParts: FastByzantineParts = {
  configuration: (configuration) => configuration,
  proposer: (configuration, node) => new fastByzantine.Proposer(configuration, node, quickDigest),
  acceptor: (configuration, node) => new fastByzantine.Acceptor(configuration, node, quickDigest),
  learner: (configuration, node) => new fastByzantine.Learner(configuration, node, quickDigest),
  seals: fastByzantine.seals,
  liars: (count) => count,
  access: (access) => access,
};

/** The possible numbers of nodes. Repeated numbers are more likely. */
const drawnNodes = [6, 6, 6, 6, 6, 7, 8];

/** @param replaced parts that replace the real ones */
export function newFastByzantineProtocol(replaced: Partial<FastByzantineParts> = {}): FastByzantineProtocol {
  const parts = { ...realParts, ...replaced };
  return {
    name: "fast-byzantine",
    layout: fastByzantine.layout,
    asEntry: fastByzantine.asEntry,
    slotOf: fastByzantine.slotOf,
    seals: parts.seals,
    seconds: [0.3, 1],
    newMachine: newKeyValueMachine,
    fewestWithLiars: Math.min(...drawnNodes),
    cast: (setting) => castOf(setting, parts),
  };
}

function castOf(setting: Setting, parts: FastByzantineParts): FastByzantineCast {
  const { randomness, report, reached, machine } = setting;
  const sound = drawConfiguration(randomness, setting.nodes, setting.workload === undefined);
  const configuration = parts.configuration(sound);
  const { nodes, quorums, limits } = configuration;
  const liars = new Liars({
    nodes: drawLiars(randomness.stream("liars"), { nodes, faults: quorums.faults }, setting.liars, parts.liars),
    layout: fastByzantine.layout,
    tongue: fastByzantineTongue,
  });
  const checkers = new ReplicaCheckers({
    newConsensus: (to, values) =>
      new SlotVotesChecker({ enough: quorums.learn - liars.nodes.length, digest: quickDigest, values, report: to }),
    mayBeLost: quorums.faults,
    logBytes: limits.logBytes,
    report,
    reached,
  });
  const replicas = new Replicas<fastByzantine.Message, fastByzantine.Entry>({
    newReplica: (node) => {
      const options = { machine: machine?.() ?? checkers.newStore(), node };
      return liars.isHonest(node) ? checkers.watchedReplica(options) : new Replica(options);
    },
    replication: (options, life) => new Replication({ ...options, send: liars.sends(options.send, life) }),
    pace: drawPaceBySlots(randomness, [3, 10, 40]),
    remembers: true,
    reached,
  });
  const access = (): Access => parts.access(fastByzantine.accessOf(sound));
  const log = { ...realLogParts, memory: requireEveryMemory };
  return {
    ...storeCast({ setting, nodes, checkers, replicas, clients: { access }, log }),
    liars: liars.nodes,
    spareNodes: Math.max(0, quorums.fastFaults - liars.nodes.length),
    progressTicks: 6000,
    watcher: new FastByzantineWatcher({
      checkers,
      logs: new LearnedLogsChecker(report),
      quorums,
      isHonest: liars.isHonest,
      liars: liars.nodes.length,
      reached,
      survivingSnapshot: replicas.survivingSnapshot,
      isHarmed: replicas.isHarmed,
    }),
    newRole(role, node, life) {
      switch (role) {
        case "proposer":
          return liars.plays(parts.proposer(configuration, node), life);
        case "acceptor":
          return liars.plays(parts.acceptor(configuration, node), life);
        case "learner":
          return liars.plays(replicas.learns(node, parts.learner(configuration, node)), life);
        default:
          return noSuchRole(role);
      }
    },
    unsettled: (isUp) => replicas.unsettled(nodes.filter(liars.isHonest), isUp),
  };
}

/** @param ownWorkload whether the clients' requests are known to be small */
function drawConfiguration(
  randomness: Randomness,
  given: number | undefined,
  ownWorkload: boolean,
): fastByzantine.Configuration {
  const count = given ?? randomness.pick(drawnNodes);
  // With early suspicions, leaders change often. With late retries, an old leader leaves gaps for the next one. The
  // last times are those of real nodes.
  const times = randomness.pick([
    { heartbeatTicks: 3, electionTicks: 6, retryTicks: 20, catchUpTicks: 2 },
    { heartbeatTicks: 2, electionTicks: 8, retryTicks: 4, catchUpTicks: 2 },
    { heartbeatTicks: 5, electionTicks: 12, retryTicks: 6, catchUpTicks: 3 },
    timing,
  ]);
  return fastByzantine.configurationOf(count, {
    timing: times,
    limits: drawLimits(randomness.stream("limits"), ownWorkload),
  });
}
