/**
 * The protocol in the simulator.
 */
import { addressOf, flexible, noSuchRole, roleOf, showAddress } from "@synod/protocol/internal";
import { FileLog } from "@synod/storage";
import { AskedValues, ConsensusChecker } from "@synod/world/checkers";
import { decreeModel } from "@synod/world/internal/protocols";
import { requireMemory, type Cast, type Setting, type SimulatedProtocol } from "@synod/world/internal";
import { Acceptor } from "./acceptor.ts";
import { Learner, type LearnerOptions } from "./learner.ts";
import { asEntry, layout, type Delivery, type Entry, type Message } from "./messages.ts";
import { UnanimousCaller } from "./caller.ts";
import { Proposer } from "./proposer.ts";
import { rolesOf, type UnanimousRole } from "./roles.ts";
import { UnanimousWatcher } from "./watcher.ts";

/** The parts of a run that an exhibit can replace. */
export interface UnanimousParts {
  /** The number of nodes whose failure the protocol claims to tolerate. The truth is 0. */
  readonly spareNodes: number;
  learner(options: LearnerOptions): UnanimousRole;
}

const realParts: UnanimousParts = { spareNodes: 0, learner: (options) => new Learner(options) };
const retryTicks = 10;

export function newUnanimousProtocol(
  replaced: Partial<UnanimousParts> = {},
): SimulatedProtocol<Message, Entry, Delivery> {
  const parts = { ...realParts, ...replaced };
  return {
    name: "unanimous",
    layout,
    asEntry,
    slotOf: () => 0,
    seconds: [0.2, 2],
    cast: (setting) => castOf(setting, parts),
  };
}

function castOf(setting: Setting, { spareNodes, learner }: UnanimousParts): Cast<Message, Entry, Delivery> {
  const { randomness, report, reached } = setting;
  const acceptors = setting.nodes ?? randomness.pick([3, 3, 2, 5]);
  const nodes = Array.from({ length: acceptors }, (_, index) => index + 1);
  const asked = new AskedValues();
  // Phase 1 would need one acceptor, because phase 2 needs all of them.
  const consensus = new ConsensusChecker(flexible(acceptors, 1, acceptors), report, asked);
  const watcher = new UnanimousWatcher({ consensus, asked, reached }, nodes);
  return {
    nodes,
    rolesOf,
    spareNodes,
    progressTicks: 3000,
    clients: randomness.integer(2, 4),
    segmentBytes: randomness.pick([128, 65_536]),
    model: decreeModel,
    watcher,
    newRole(role) {
      switch (role) {
        case "proposer":
          return new Proposer({ acceptors, retryTicks });
        case "acceptor":
          return new Acceptor({
            proposer: addressOf("proposer", 1),
            learners: nodes.map((node) => addressOf("learner", node)),
          });
        case "learner":
          return learner({ acceptors, retryTicks });
        default:
          return noSuchRole(role);
      }
    },
    consumer: (_role, { address }) =>
      roleOf(address) === "learner"
        ? () => ({ recover: () => 0, deliver: () => undefined, status: () => ({}), close: () => undefined })
        : undefined,
    openLog(life) {
      const folder = `${life.folder}/log`;
      requireMemory(life, folder);
      return new FileLog(folder, showAddress(life.address), life.files);
    },
    newCaller: (surroundings) => new UnanimousCaller(surroundings),
    unsettled(isUp) {
      const behind = watcher.behind(nodes, isUp);
      return behind.length === 0 ? undefined : `${behind.map(showAddress).join(", ")} has not learned the value`;
    },
    finalCheck: () => reached.count("decrees", consensus.chosenThrough),
  };
}
