/** Simulates atomic multicast: all members of a view send, and each has a replica of the state machine. */
import { Replication } from "@synod/driver";
import { addressOf, nodeOf, type RoleMachine } from "@synod/protocol";
import * as derecho from "@synod/protocol/internal/derecho";
import { newKeyValueMachine } from "@synod/store";
import type { Randomness } from "../../base/randomness.ts";
import { PlainMessagesChecker } from "../../check/plain-messages.ts";
import { ViewsChecker } from "../../check/views.ts";
import type { Cast, Life, Setting, SimulatedProtocol } from "../../protocol.ts";
import { drawLeaderTimes } from "../stores/leader-times.ts";
import { drawLimits } from "../stores/limits.ts";
import { ReplicaCheckers } from "../stores/replica-checkers.ts";
import { drawPaceByBytes, Replicas } from "../stores/replicas.ts";
import { realLogParts } from "../stores/role-log.ts";
import { storeCast } from "../stores/store-cast.ts";
import { beginWhereLost } from "./lost-log.ts";
import { PlainCaller } from "./plain-caller.ts";
import { WatchedMember } from "./watched-member.ts";
import { DerechoWatcher } from "./watcher.ts";

export type DerechoProtocol = SimulatedProtocol<derecho.Message, derecho.Entry, derecho.Delivery>;
export type DerechoRole = RoleMachine<derecho.Message, derecho.Entry, derecho.Delivery>;

/** The parts of a run. All are real, unless an exhibit of the museum replaces one. */
export interface DerechoParts {
  /** Observes a member between it and its driver. */
  member(member: derecho.Member, configuration: derecho.Configuration, node: number): DerechoRole;
}

const realParts: DerechoParts = {
  member: (member) => member,
};

const roles = ["learner"] as const;
const mostPlainClients = 2;

/** @param replaced parts that replace the real ones */
export function newDerechoProtocol(replaced: Partial<DerechoParts> = {}): DerechoProtocol {
  const parts = { ...realParts, ...replaced };
  return {
    name: "derecho",
    layout: derecho.layout,
    asEntry: derecho.asEntry,
    slotOf: derecho.slotOf,
    seconds: [1, 4],
    newMachine: newKeyValueMachine,
    cast: (setting) => castOf(setting, parts),
  };
}

function castOf(setting: Setting, parts: DerechoParts): Cast<derecho.Message, derecho.Entry, derecho.Delivery> {
  const { randomness, report, reached, machine } = setting;
  const configuration = drawConfiguration(randomness, setting.nodes, setting.workload === undefined);
  const { nodes, limits } = configuration;
  const members = nodes.map((node) => ({ node, life: 0 }));
  const spareNodes = nodes.length > 2 ? 1 : 0;
  const checkers = new ReplicaCheckers({
    newConsensus: (to, asked) => new ViewsChecker({ kind: "View", number: 1, after: 0, members }, to, asked),
    mayBeLost: spareNodes,
    logBytes: limits.logBytes,
    report,
    reached,
  });
  const replicas = new Replicas<derecho.Message, derecho.Entry>({
    newReplica: (node) => checkers.watchedReplica({ machine: machine?.() ?? checkers.newStore(), node }),
    replication: (options) => new Replication(options),
    pace: drawPaceByBytes(randomness),
    reached,
  });
  const crowd = { access: () => derecho.accessOf(configuration) };
  const log = {
    ...realLogParts,
    memory(life: Life, folder: string) {
      if (beginWhereLost(configuration, life, folder)) reached.count("logs-begun-anew");
    },
  };
  const store = storeCast({ setting, nodes, checkers, replicas, clients: crowd, log });
  const plain = new PlainMessagesChecker(checkers.consensus, report);
  const plainClients = randomness.stream("plain").integer(0, mostPlainClients);
  const latest = new Map<number, derecho.Member>();
  /** The nodes that were in the newest view at some time after the faults. */
  const inside = new Set<number>();
  let made = 0;
  let unique = 0;
  return {
    ...store,
    clients: store.clients + plainClients,
    newCaller(surroundings) {
      made += 1;
      if (made <= store.clients) return store.newCaller(surroundings);
      return new PlainCaller({ surroundings, nodes, nextUnique: () => (unique += 1) });
    },
    /**
     * When all nodes reach each other, every running node must return to the view. It need not stay there: a node with
     * a slow disk may be removed again and again.
     */
    unsettled(isUp) {
      for (const [node, member] of latest) {
        const { state, membership } = member.status();
        if (state !== "joining" && membership === checkers.consensus.ballots) inside.add(node);
      }
      const outside = nodes.filter((node) => isUp(addressOf("learner", node)) && !inside.has(node));
      const isParted = outside.length > 0 && reached.get("lasting-partitions") === 0;
      return (
        store.unsettled(isUp) ?? (isParted ? `nodes ${outside.join(", ")} are up, and get into no view` : undefined)
      );
    },
    finalCheck() {
      store.finalCheck();
      plain.finish();
      reached.count("plain-messages", plain.delivered);
    },
    rolesOf: () => roles,
    spareNodes,
    // A view that has lost members may be too small to lose another one.
    maySpare: (node) => checkers.consensus.maySpare(node),
    failsForGood: true,
    rejoins: true,
    beginsAnew: (node) => checkers.consensus.beginsAnew(node),
    timing: configuration.timing,
    progressTicks: 3000,
    watcher: new DerechoWatcher({ checkers, plain, reached, survivingSnapshot: replicas.survivingSnapshot }),
    newRole(_role, node, { random, number }) {
      const name = `member ${node} in its life ${number}`;
      const member = new WatchedMember(configuration, node, random, {
        isHalf: () => reached.count("half-written-rows"),
        takes: (message) => plain.takes(name, message),
        givesBack: (client, sequence) => plain.givesBack(name, nodeOf(client), sequence),
      });
      latest.set(node, member);
      return parts.member(replicas.learns(node, member), configuration, node);
    },
  };
}

/** @param ownWorkload whether the clients' requests are known to be small */
function drawConfiguration(
  randomness: Randomness,
  given: number | undefined,
  ownWorkload: boolean,
): derecho.Configuration {
  const count = given ?? randomness.pick([3, 3, 3, 3, 4, 5, 2, 1]);
  const timing = drawLeaderTimes(randomness);
  const bounds = drawLimits(randomness.stream("limits"), ownWorkload);
  // A client that follows a member always waits for an answer.
  const pendingReads = Math.max(bounds.pendingReads, mostPlainClients);
  return derecho.configurationOf(count, { timing, limits: { ...bounds, pendingReads } });
}
