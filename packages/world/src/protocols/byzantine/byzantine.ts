/**
 * Simulates Byzantine Paxos. Some nodes of a run lie, and nothing is expected of them. The others must agree, keep
 * their promises, and serve the clients.
 */
import { Session, type SessionOptions } from "@synod/client";
import { Replication, type Consumer, type ReplicationOptions } from "@synod/driver";
import type { Access, Address, RoleMachine, Seals, ServiceMessage } from "@synod/protocol";
import { noSuchRole } from "@synod/protocol/internal";
import * as byzantine from "@synod/protocol/internal/byzantine";
import { Replica } from "@synod/replica";
import { quickDigest } from "@synod/stage";
import { newKeyValueMachine } from "@synod/store";
import type { Randomness } from "../../base/randomness.ts";
import { HonestChecker } from "../../check/honest.ts";
import type { Cast, CallerSurroundings, Setting, SimulatedProtocol } from "../../protocol.ts";
import { drawLiars, Liars } from "../stores/liars.ts";
import { drawLimits } from "../stores/limits.ts";
import { ReplicaCheckers } from "../stores/replica-checkers.ts";
import { drawPaceBySlots, Replicas } from "../stores/replicas.ts";
import { storeCast } from "../stores/store-cast.ts";
import { byzantineTongue } from "./tongue.ts";
import { ByzantineWatcher } from "./watcher.ts";

type ByzantineCast = Cast<byzantine.Message, byzantine.Entry, byzantine.Delivery>;
export type ByzantineProtocol = SimulatedProtocol<byzantine.Message, byzantine.Entry, byzantine.Delivery>;
export type ByzantineRole = RoleMachine<byzantine.Message, byzantine.Entry, byzantine.Delivery>;
type ByzantineReplication = ReplicationOptions<byzantine.Message, byzantine.Entry>;

/** The parts of a run of Byzantine Paxos. All are real, unless an exhibit of the museum replaces one. */
export interface ByzantineParts {
  configuration(configuration: byzantine.Configuration): byzantine.Configuration;
  proposer(configuration: byzantine.Configuration, node: number): ByzantineRole;
  acceptor(configuration: byzantine.Configuration, node: number): ByzantineRole;
  learner(configuration: byzantine.Configuration, node: number): byzantine.Learner;
  readonly seals: Seals<byzantine.Message>;
  /** How many nodes lie, given the drawn or requested number. */
  liars(count: number): number;
  replication(options: ByzantineReplication): Consumer<byzantine.Message, byzantine.Entry, byzantine.Delivery>;
  /** How clients use the protocol. */
  access(access: Access): Access;
  session(options: SessionOptions): Session;
  comesBack(surroundings: CallerSurroundings<ServiceMessage>): Address;
}

const realParts: ByzantineParts = {
  configuration: (configuration) => configuration,
  proposer: (configuration, node) => new byzantine.Proposer(configuration, node),
  acceptor: (configuration, node) => new byzantine.Acceptor(configuration, node),
  learner: (configuration, node) => new byzantine.Learner(configuration, node),
  seals: byzantine.newSeals(quickDigest),
  liars: (count) => count,
  replication: (options) => new Replication(options),
  access: (access) => access,
  session: (options) => new Session(options),
  comesBack: ({ move }) => move(),
};

/** The possible numbers of nodes. Repeated numbers are more likely. */
const drawnNodes = [4, 4, 4, 4, 4, 5, 7];

/** @param replaced parts that replace the real ones */
export function newByzantineProtocol(replaced: Partial<ByzantineParts> = {}): ByzantineProtocol {
  const parts = { ...realParts, ...replaced };
  return {
    name: "byzantine",
    layout: byzantine.layout,
    asEntry: byzantine.asEntry,
    slotOf: byzantine.slotOf,
    seals: parts.seals,
    seconds: [1, 2],
    newMachine: newKeyValueMachine,
    fewestWithLiars: Math.min(...drawnNodes),
    cast: (setting) => castOf(setting, parts),
  };
}

function castOf(setting: Setting, parts: ByzantineParts): ByzantineCast {
  const { randomness, report, reached, machine } = setting;
  const sound = drawConfiguration(randomness, setting.nodes, setting.workload === undefined);
  const configuration = parts.configuration(sound);
  const { nodes, quorums } = configuration;
  const liars = new Liars({
    nodes: drawLiars(randomness.stream("liars"), { nodes, faults: quorums.faults }, setting.liars, parts.liars),
    layout: byzantine.layout,
    tongue: byzantineTongue,
  });
  const checkers = new ReplicaCheckers<HonestChecker>({
    newConsensus: (to, asked) => new HonestChecker(quorums.quorum - liars.nodes.length, to, asked),
    mayBeLost: quorums.faults,
    logBytes: sound.limits.logBytes,
    report,
    reached,
  });
  const replicas = new Replicas<byzantine.Message, byzantine.Entry>({
    newReplica: (node) => {
      const options = { machine: machine?.() ?? checkers.newStore(), node };
      return liars.isHonest(node) ? checkers.watchedReplica(options) : new Replica(options);
    },
    replication: (options, life) => parts.replication({ ...options, send: liars.sends(options.send, life) }),
    pace: drawPaceBySlots(randomness, [8, 32]),
    reached,
  });
  const { session: newSession, comesBack } = parts;
  const access = (): Access => parts.access(byzantine.accessOf(sound));
  return {
    ...storeCast({ setting, nodes, checkers, replicas, clients: { access, newSession, comesBack } }),
    liars: liars.nodes,
    spareNodes: Math.max(0, quorums.faults - liars.nodes.length),
    progressTicks: 8000,
    watcher: new ByzantineWatcher({
      checkers,
      liars: liars.nodes,
      reached,
      survivingSnapshot: replicas.survivingSnapshot,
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
): byzantine.Configuration {
  const count = given ?? randomness.pick(drawnNodes);
  const times = randomness.pick([
    { heartbeatTicks: 2, electionTicks: 10, retryTicks: 4, catchUpTicks: 2 },
    { heartbeatTicks: 3, electionTicks: 15, retryTicks: 8, catchUpTicks: 2 },
    { heartbeatTicks: 5, electionTicks: 30, retryTicks: 10, catchUpTicks: 2 },
  ]);
  const drawn = drawLimits(randomness.stream("limits"), ownWorkload);
  const windowSlots = Math.max(3, drawn.windowSlots);
  // A slot takes two syncs and a checkpoint. With only one slot at a time, clients would repeat their requests before
  // they are answered.
  const bounds = {
    windowSlots,
    windowBytes: Math.max(300, drawn.windowBytes),
    batchBytes: Math.max(200, drawn.batchBytes),
    learnerSlots: Math.max(windowSlots, drawn.learnerSlots),
  };
  return byzantine.configurationOf(count, quickDigest, { timing: times, limits: { ...drawn, ...bounds } });
}
