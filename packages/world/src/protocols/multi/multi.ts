/**
 * Multi-Paxos in the world: the replicated state machine, with its sessions, snapshots and clients.
 */
import { Session, type SessionOptions } from "@synod/client";
import { overNetwork } from "@synod/client/internal";
import {
  leavingConsumer,
  Replication,
  type Consumer,
  type Front,
  type ReplicationOptions,
} from "@synod/driver/internal";
import type { Access, Address, Clock, QuorumSystem, Random, RoleMachine, ServiceMessage } from "@synod/protocol";
import {
  addressOf,
  flexible,
  leaderAccess,
  limits,
  majority,
  mayBeLost,
  noSuchRole,
  roleOf,
} from "@synod/protocol/internal";
import * as multi from "@synod/protocol/internal/multi";
import { Replica, type ReplicaOptions } from "@synod/replica";
import { FileSnapshots, type FileLayer, type SnapshotStore } from "@synod/storage";
import { newStore } from "@synod/store";
import type { Randomness } from "../../base/randomness.ts";
import type { Cast, Life, CallerSurroundings, Setting, SimulatedProtocol } from "../../protocol.ts";
import { drawLeaderTimes } from "../stores/leader-times.ts";
import { drawLargeLimits, takesOneRequestAtATime } from "../stores/limits.ts";
import { realLockParts, type LockParts } from "../stores/lock-crowd.ts";
import { drawPaceByBytes, Replicas } from "../stores/replicas.ts";
import { realLogParts, type RoleLogParts } from "../stores/role-log.ts";
import { drawStaleReads, freshnessCheckers } from "../stores/stale-reads.ts";
import { StatusCount } from "../stores/status-count.ts";
import { steadyLeader, storeCast } from "../stores/store-cast.ts";
import { realStoreParts, type StoreParts } from "../stores/store-crowd.ts";
import { administration, nodesAfter } from "./administration.ts";
import { mostLater } from "./administrator.ts";
import { MultiCheckers } from "./checkers.ts";
import { comparedAcceptor } from "./compared-acceptor.ts";
import { proposingDue } from "./due.ts";
import { drawLease, drawMostlyReads, siteAmong, withPatience } from "./leases.ts";
import { NodeServers } from "./node-clients.ts";
import { NodeServer, type NodeServerOptions } from "./node-server.ts";
import { faultPointsOf, situations } from "./situations.ts";
import { withTimeout } from "./timeouts.ts";
import { MultiWatcher } from "./watcher.ts";

type MultiCast = Cast<multi.Message, multi.Entry, multi.Delivery>;
export type MultiProtocol = SimulatedProtocol<multi.Message, multi.Entry, multi.Delivery>;
export type MultiReplicationOptions = ReplicationOptions<multi.Message, multi.Entry>;
type MultiFront = Front<multi.Message, multi.Entry, multi.Delivery>;
export type MultiRole = RoleMachine<multi.Message, multi.Entry, multi.Delivery>;

/** The parts of a run of Multi-Paxos. All are real, unless an exhibit of the museum replaces one. */
export interface MultiParts extends RoleLogParts, LockParts, StoreParts {
  configuration(configuration: multi.Configuration): multi.Configuration;
  proposer(configuration: multi.Configuration, node: number, random: Random, clock: Clock): MultiRole;
  acceptor(configuration: multi.Configuration, node: number, clock: Clock): MultiRole;
  /** Observes a learner, between it and its driver. */
  learner(learner: multi.Learner, configuration: multi.Configuration, node: number, clock: Clock): MultiRole;
  snapshots(folder: string, files: FileLayer): SnapshotStore;
  /** The state machine of a node, given the one that the run would use. */
  machine(machine: ReplicaOptions["machine"], node: number): ReplicaOptions["machine"];
  replica(options: ReplicaOptions): Replica;
  replication(
    options: MultiReplicationOptions & MultiFront,
    life: Life,
  ): Consumer<multi.Message, multi.Entry, multi.Delivery>;
  /** Observes a session of a client. */
  session(options: SessionOptions): Session;
  nodeServer(options: NodeServerOptions): NodeServer;
  /** The address of a client that has left and returns. */
  comesBack(surroundings: CallerSurroundings<ServiceMessage>): Address;
  /** Whether clients accept old answers to some reads. */
  staleReads(randomness: Randomness): boolean;
  /** Receives the checkers, which must hear of the commands of any further clients. */
  checkedBy(checkers: MultiCheckers): void;
}

const realParts: MultiParts = {
  ...realLogParts,
  ...realLockParts,
  ...realStoreParts,
  configuration: (configuration) => configuration,
  proposer: (configuration, node, random, clock) => new multi.Proposer(configuration, node, random, { clock }),
  acceptor: (configuration, node, clock) => new multi.Acceptor(configuration, node, clock),
  learner: (learner) => learner,
  snapshots: (folder, files) => new FileSnapshots(folder, files),
  machine: (machine) => machine,
  replica: (options) => new Replica(options),
  replication: (options) => new Replication(options),
  session: (options) => new Session(options),
  nodeServer: (options) => new NodeServer(options),
  comesBack: ({ move }) => move(),
  staleReads: drawStaleReads,
  checkedBy: () => undefined,
};

/** @param replaced parts that replace the real ones */
export function newMultiProtocol(replaced: Partial<MultiParts> = {}): MultiProtocol {
  const parts = { ...realParts, ...replaced };
  return {
    name: "multi",
    layout: multi.layout,
    situations,
    asEntry: multi.asEntry,
    slotOf: multi.slotOf,
    seconds: [1, 6],
    staysAvailable: true,
    takesLongValues: true,
    hasSeparateNodes: true,
    newMachine: newStore,
    cast: (setting) => castOf(setting, parts),
  };
}

function castOf(setting: Setting, parts: MultiParts): MultiCast {
  const { randomness, report, reached, machine } = setting;
  const sound = drawConfiguration(randomness, setting);
  const configuration = parts.configuration(sound);
  const { nodes, quorums } = configuration;
  const { membersChange } = setting;
  const { lease, learning, isThrifty = false } = configuration;
  const checkers = new MultiCheckers({ ...sound, quorums, lease, learning, isThrifty }, setting);
  parts.checkedBy(checkers);
  const laterNodes = membersChange ? nodesAfter(nodes) : [];
  const allNodes = [...nodes, ...laterNodes];
  const access = (): Access => accessOf(() => checkers.consensus.members.members, setting);
  const servers = new NodeServers(setting, access, parts.nodeServer);
  const replicas = new Replicas<multi.Message, multi.Entry>({
    newReplica: (node) =>
      checkers.watchedReplica(
        { machine: parts.machine(machine?.() ?? checkers.newStore(), node), node },
        parts.replica,
      ),
    replication: (options, life) =>
      parts.replication(
        {
          ...servers.serving(proposingDue(options, life, checkers), life),
          memberships: multi.firstMemberships(configuration),
        },
        life,
      ),
    snapshots: parts.snapshots,
    pace: drawPaceByBytes(randomness, setting.longValues),
    reached,
    refused: (node, why) => report("replicas", `node ${node} was sent what is no snapshot: ${why}`),
  });
  const leasedReads = new StatusCount("leasedReads", "reads-leased");
  const staleReads = new StatusCount("staleReads", "reads-stale");
  // A leader regularly asks former members to stop. If the leader had long times, that would happen too late for this
  // run. In a mild run, elections must end before the deadline of a call.
  const timed = (own: multi.Configuration, node: number): multi.Configuration =>
    membersChange || setting.isMild ? own : withPatience(own, randomness.stream("patience", node));
  const clients = {
    access,
    // A user's workload may need each operation that it returns.
    mostlyReads:
      setting.workload === undefined &&
      configuration.lease !== undefined &&
      drawMostlyReads(randomness.stream("reads")),
    newSession: parts.session,
    comesBack: parts.comesBack,
    exacting: setting.cornerCases && !takesOneRequestAtATime(configuration.limits) ? setting : undefined,
  };
  const watcher = new MultiWatcher({
    checkers,
    limits: sound.limits,
    report,
    reached,
    survivingSnapshot: replicas.survivingSnapshot,
    isHarmed: replicas.isHarmed,
    hasLeases: configuration.lease !== undefined,
  });
  const store = storeCast({ setting, nodes, checkers, replicas, clients, log: parts, locks: parts, revisions: parts });
  const mayBeOld = parts.staleReads(randomness.stream("stale-reads"));
  return {
    ...store,
    newCaller: (surroundings) =>
      store.newCaller(servers.offeredTo(surroundings), mayBeOld ? surroundings.send : undefined),
    spareNodes: nodes.length - Math.max(quorums.phase1, quorums.phase2),
    ...(membersChange ? {} : { leaderNodes: quorums.phase2 }),
    timing: configuration.timing,
    ...(isThrifty && { holds: ({ kind }: multi.Message) => kind === "Accept" }),
    needingClocks: [...store.needingClocks, "clocks", ...(mayBeOld || lease !== undefined ? freshnessCheckers : [])],
    progressTicks: 3000,
    stability: steadyLeader(checkers, reached),
    ...((configuration.lease !== undefined || setting.cornerCases) && {
      siteOf: (client: Address) => siteAmong(nodes, client),
    }),
    watcher,
    leader: () => watcher.leader,
    nodeAs: (part) => watcher.nodeAs(part),
    faultPoints: faultPointsOf(membersChange, configuration.lease !== undefined),
    newRole(role, node, { address, random, clock }) {
      checkers.reads.starts(address, clock);
      const own = withTimeout(configuration, setting, node);
      switch (role) {
        case "proposer":
          return leasedReads.counts(parts.proposer(timed(own, node), node, random, clock));
        case "acceptor": {
          const newAcceptor = (given: multi.Configuration): MultiRole => parts.acceptor(given, node, clock);
          return comparedAcceptor({ newAcceptor, configuration: own, node, checkers, report });
        }
        case "learner": {
          const learner = staleReads.counts(new multi.Learner(configuration, node, { clock, random }));
          return parts.learner(replicas.learns(node, learner), configuration, node, clock);
        }
        default:
          return noSuchRole(role);
      }
    },
    consumer: (role, life) =>
      roleOf(life.address) === "proposer" ? () => leavingConsumer(life.leaves) : replicas.consumer(role, life),
    ...administration({
      checkers,
      laterNodes,
      maySpare: (membership) => mayBeLost(membership.quorums) > 0,
      losesWithinChanges: true,
      reached,
      report,
      ballotOf: (node) => watcher.ballotOf(node),
    }),
    unsettled(isUp) {
      const { members, highest } = checkers.consensus.members;
      const left = allNodes.find(
        (node) => node <= highest && !members.includes(node) && isUp(addressOf("proposer", node)),
      );
      if (left !== undefined) return `node ${left} is no member, and goes on`;
      return replicas.unsettled(members, isUp) ?? servers.unsettled(members, isUp);
    },
    finalCheck() {
      leasedReads.count(reached);
      staleReads.count(reached);
      checkers.finish();
    },
  };
}

/** The access to the present members. */
export function accessOf(members: () => readonly number[], { separateNodes }: Setting): Access {
  return {
    ...(separateNodes ? overNetwork(leaderAccess(members())) : leaderAccess(members())),
    requestBytes: limits.largeValueBytes,
    get nodes() {
      return members();
    },
  };
}

function drawConfiguration(randomness: Randomness, setting: Setting): multi.Configuration {
  const { nodes: given, membersChange } = setting;
  const count = given ?? randomness.pick([3, 3, 3, 5, 5, 1, 2, 4]);
  const times = drawLeaderTimes(randomness);
  const bounds = drawLargeLimits(randomness.stream("limits"), setting);
  const sparing = randomness.stream("sparing");
  return multi.configurationOf(count, {
    identities: membersChange ? count + mostLater : count,
    alphaSlots: bounds.windowSlots + randomness.stream("alpha").pick([0, 0, 1, 5]),
    quorums: drawQuorums(randomness, count),
    learning: randomness.pick(["distinguished", "every"]),
    lease: drawLease(randomness.stream("lease"), setting.isMild),
    // Most leaders wake other nodes as rarely as real ones.
    wakesFew: sparing.chance(0.8),
    isThrifty: setting.separateNodes,
    timing: {
      ...times,
      idleHeartbeatTicks: Math.floor(times.electionTicks / 2),
      announceTicks: sparing.chance(0.8) ? 2 : 1,
    },
    limits: bounds,
  });
}

/** Small phase 1 quorums are more likely, because a leader that asks few acceptors finds the most gaps. */
function drawQuorums(randomness: Randomness, count: number): QuorumSystem {
  if (count < 3 || randomness.chance(0.6)) return majority(count);
  const phase2 = randomness.chance(0.5) ? count : randomness.integer(1, count);
  const least = count - phase2 + 1;
  return flexible(count, randomness.chance(0.7) ? least : randomness.integer(least, count), phase2);
}
