/**
 * Simulates Cheap Paxos: mains with the replicated state machine, and auxiliaries that are only acceptors.
 *
 * Only auxiliaries may be lost for good, unless an administrator replaces lost nodes. Mains may fail one after the
 * other, if each is removed or back before the next one fails, and a run cannot promise that. While mains are missing,
 * no rule may be broken. When all are back, all must become members again.
 */
import { leavingConsumer, Replication } from "@synod/driver/internal";
import * as cheap from "@synod/protocol/cheap";
import { addressOf, noSuchRole, roleOf, timing, type Access, type Random } from "@synod/protocol/internal";
import * as multi from "@synod/protocol/internal/multi";
import { newStore } from "@synod/store";
import type { Randomness } from "../../base/randomness.ts";
import { IdleAuxiliaries } from "../../check/idle-auxiliaries.ts";
import type { Cast, Setting, SimulatedProtocol } from "../../protocol.ts";
import { administration, nodesAfter } from "../multi/administration.ts";
import { mostLater } from "../multi/administrator.ts";
import { MultiCheckers } from "../multi/checkers.ts";
import { comparedAcceptor } from "../multi/compared-acceptor.ts";
import { proposingDue } from "../multi/due.ts";
import { accessOf, type MultiRole } from "../multi/multi.ts";
import { NodeServers } from "../multi/node-clients.ts";
import { faultPointsOf, situations } from "../multi/situations.ts";
import { withTimeout } from "../multi/timeouts.ts";
import { drawLargeLimits, takesOneRequestAtATime } from "../stores/limits.ts";
import { drawPaceByBytes, Replicas } from "../stores/replicas.ts";
import { drawStaleReads, freshnessCheckers } from "../stores/stale-reads.ts";
import { StatusCount } from "../stores/status-count.ts";
import { storeCast } from "../stores/store-cast.ts";
import { realStoreParts } from "../stores/store-crowd.ts";
import { CheapWatcher } from "./watcher.ts";

type CheapCast = Cast<multi.Message, multi.Entry, multi.Delivery>;
export type CheapProtocol = SimulatedProtocol<multi.Message, multi.Entry, multi.Delivery>;

/** The parts of a run of Cheap Paxos. All are real, unless an exhibit of the museum replaces one. */
export interface CheapParts {
  proposer(configuration: cheap.Configuration, node: number, random: Random): MultiRole;
  acceptor(configuration: cheap.Configuration, node: number): MultiRole;
  /** Whether clients accept old answers to some reads. */
  staleReads?(randomness: Randomness): boolean;
}

const realParts: CheapParts = {
  proposer: (configuration, node, random) => new cheap.Proposer(configuration, node, random),
  acceptor: (configuration, node) => new cheap.Acceptor(configuration, node),
};

const { "accepts-held": _, ...commonSituations } = situations;
const cheapSituations = {
  "auxiliary-votes": "an auxiliary votes because a main does not answer",
  "mains-removed": "a main that has failed is removed",
  "mains-returned": "a removed main becomes a member again",
};

const mainRoles = ["proposer", "acceptor", "learner"] as const;
const auxiliaryRoles = ["acceptor"] as const;

/** @param replaced parts that replace the real ones */
export function newCheapProtocol(replaced: Partial<CheapParts> = {}): CheapProtocol {
  const parts = { ...realParts, ...replaced };
  return {
    name: "cheap",
    layout: cheap.layout,
    situations: { ...commonSituations, ...cheapSituations },
    asEntry: cheap.asEntry,
    slotOf: cheap.slotOf,
    seconds: [1, 6],
    takesLongValues: true,
    hasSeparateNodes: true,
    newMachine: newStore,
    cast: (setting) => castOf(setting, parts),
  };
}

function castOf(setting: Setting, parts: CheapParts): CheapCast {
  const { randomness, report, reached, machine } = setting;
  const configuration = drawConfiguration(randomness, setting);
  const { nodes, auxiliaries } = configuration;
  const { membersChange } = setting;
  // All of them join as mains.
  const laterNodes = membersChange ? nodesAfter(nodes) : [];
  const firstMains = nodes.filter((node) => !auxiliaries.includes(node));
  const mains = [...firstMains, ...laterNodes];
  const checkers = new MultiCheckers(configuration, setting);
  // Leaders request these changes themselves.
  for (const main of mains) {
    checkers.asked.asksChange({ add: 0, remove: main });
    checkers.asked.asksChange({ add: main, remove: 0 });
  }
  const idle = new IdleAuxiliaries({
    auxiliaries,
    latelyTicks: Math.ceil(configuration.timing.electionTicks / 2),
    newest: () => checkers.consensus.newest,
    report,
    idle: () => reached.count("auxiliary-idle"),
  });
  const access = (): Access => accessOf(() => (membersChange ? checkers.consensus.members.mains : mains), setting);
  const servers = new NodeServers(setting, access);
  const replicas = new Replicas<multi.Message, multi.Entry>({
    newReplica: (node) => checkers.watchedReplica({ machine: machine?.() ?? checkers.newStore(), node }),
    replication: (options, life) =>
      new Replication({
        ...servers.serving(proposingDue(options, life, checkers), life),
        memberships: multi.firstMemberships(configuration),
      }),
    pace: drawPaceByBytes(randomness, setting.longValues),
    reached,
  });
  const watcher = new CheapWatcher({
    checkers,
    limits: configuration.limits,
    report,
    reached,
    survivingSnapshot: replicas.survivingSnapshot,
    isHarmed: replicas.isHarmed,
    hasLeases: false,
    auxiliaries,
    idle,
  });
  const store = storeCast({
    setting,
    nodes,
    checkers,
    replicas,
    clients: {
      access,
      exacting: setting.cornerCases && !takesOneRequestAtATime(configuration.limits) ? setting : undefined,
    },
    revisions: realStoreParts,
  });
  const mayBeOld = (parts.staleReads ?? drawStaleReads)(randomness.stream("stale-reads"));
  const staleReads = new StatusCount("staleReads", "reads-stale");
  return {
    ...store,
    newCaller: (surroundings) =>
      store.newCaller(servers.offeredTo(surroundings), mayBeOld ? surroundings.send : undefined),
    rolesOf: (node) => (auxiliaries.includes(node) ? auxiliaryRoles : mainRoles),
    spareNodes: auxiliaries.length,
    maySpare: (node) => auxiliaries.includes(node),
    failsForGood: true,
    timing: configuration.timing,
    needingClocks: [...store.needingClocks, ...(mayBeOld ? freshnessCheckers : [])],
    progressTicks: 3000,
    watcher,
    nodeAs: (part) => watcher.nodeAs(part),
    faultPoints: faultPointsOf(membersChange, false),
    newRole(role, node, { random, clock }) {
      const timed = withTimeout(configuration, setting, node);
      // As in the definition of the protocol, its leaders are never thrifty.
      const isThrifty = setting.separateNodes;
      switch (role) {
        case "proposer":
          return idle.watched(parts.proposer(timed, node, random), node);
        case "acceptor": {
          const newAcceptor = (given: cheap.Configuration): MultiRole => parts.acceptor(given, node);
          return comparedAcceptor({ newAcceptor, configuration: { ...timed, isThrifty }, node, checkers, report });
        }
        case "learner":
          return replicas.learns(
            node,
            staleReads.counts(new cheap.Learner({ ...configuration, isThrifty }, node, { clock, random })),
          );
        default:
          return noSuchRole(role);
      }
    },
    consumer: (role, life) =>
      roleOf(life.address) === "proposer" ? () => leavingConsumer(life.leaves) : replicas.consumer(role, life),
    ...administration({
      checkers,
      laterNodes,
      maySpare: () => watcher.mayLoseMain(),
      losesWithinChanges: false,
      reached,
      report,
      ballotOf: (node) => watcher.ballotOf(node),
    }),
    finalCheck() {
      staleReads.count(reached);
      checkers.finish();
    },
    unsettled(isUp) {
      const { members, absent, highest } = checkers.consensus.members;
      const isOut = (node: number): boolean => node <= highest && !members.includes(node) && !absent.includes(node);
      const gone = mains.find((node) => isOut(node) && isUp(addressOf("proposer", node)));
      if (gone !== undefined) return `node ${gone} is no member, and goes on`;
      const differ = replicas.unsettled([...members, ...absent], isUp) ?? servers.unsettled(members, isUp);
      if (differ !== undefined) return differ;
      const left = [...members, ...absent].find((node) => isUp(addressOf("learner", node)) && !members.includes(node));
      return left === undefined ? undefined : `main ${left} is up, and not taken in again`;
    },
  };
}

function drawConfiguration(randomness: Randomness, setting: Setting): cheap.Configuration {
  const { nodes, membersChange } = setting;
  const count = nodes ?? randomness.pick([3, 3, 3, 4, 5, 5]);
  const mains = Math.floor(count / 2) + 1;
  // With early elections, leaders compete. With late retries, an old leader leaves gaps for the next one. The last
  // times are those of real nodes.
  const times = randomness.pick([
    { heartbeatTicks: 2, electionTicks: 6, retryTicks: 40, catchUpTicks: 2 },
    { heartbeatTicks: 2, electionTicks: 8, retryTicks: 3, catchUpTicks: 2 },
    { heartbeatTicks: 3, electionTicks: 10, retryTicks: 5, catchUpTicks: 2 },
    timing,
  ]);
  const limits = drawLargeLimits(randomness.stream("limits"), setting);
  return cheap.configurationOf(mains, count - mains, {
    identities: membersChange ? count + mostLater : count,
    alphaSlots: limits.windowSlots + randomness.stream("alpha").pick([0, 0, 1, 5]),
    learning: randomness.pick(["distinguished", "every"]),
    timing: times,
    limits,
  });
}
