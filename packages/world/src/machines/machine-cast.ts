/** Runs of Multi-Paxos whose clients call machines and subscribe to them. In some, the nodes get new code one after the other. */
import { Dispatcher } from "@synod/executor/internal";
import type { MachineDefinition } from "@synod/machines/internal";
import { newStore } from "@synod/store";
import type { KeyValueMachine } from "@synod/store/internal";
import { restartsAfter } from "../faults/restarts.ts";
import type { Setting } from "../protocol.ts";
import { accessOf } from "../protocols/multi/multi.ts";
import { Aborts } from "./aborts.ts";
import { audit, bank, bankCalls, banks } from "./bank.ts";
import { checkOrder, machineWorkload, type NextCall } from "./calls.ts";
import { awaitingTimers, upgradeOf } from "./course.ts";
import { depot, depotCalls, depots } from "./depot.ts";
import { Depositions } from "./depositions.ts";
import { Executions } from "./executions.ts";
import { hostingCast, type HostingCast, type HostingParts } from "./hosting.ts";
import { Model, type QuotaJudge } from "./model.ts";
import { counter, shelf, shelfCalls, shelfQuota, shelfQuotaBytes } from "./shelf.ts";
import { Subscriber } from "./subscriber.ts";
import { WallClocks } from "./wall-clocks.ts";

/** The machines of a run, and how its clients use them. */
interface Program<Machine extends MachineDefinition> {
  readonly machine: Machine;
  /** The versions of that machine, in the order in which nodes get them. */
  readonly versions: readonly MachineDefinition[];
  /** The machines that its commands call. */
  readonly called: readonly MachineDefinition[];
  readonly calls: NextCall<Machine>;
  /** The query to which clients subscribe. */
  readonly query: string;
  readonly newStore: () => KeyValueMachine;
  readonly quota?: QuotaJudge;
}

/** @param parts parts that replace the real ones */
export function machineCast(setting: Setting, parts: Partial<HostingParts> = {}): HostingCast {
  return castOf(setting, parts, {
    machine: bank,
    versions: drawVersions(setting, banks),
    called: [audit],
    calls: bankCalls,
    query: "balances",
    newStore,
  });
}

/** The machine has a table, whose indexes change with its versions. */
export function tableCast(setting: Setting, parts: Partial<HostingParts> = {}): HostingCast {
  return castOf(setting, parts, {
    machine: depot,
    versions: drawVersions(setting, depots),
    called: [],
    calls: depotCalls,
    query: "counts",
    newStore,
  });
}

/** The machines are often at their quota, and the leader restarts after it has refused several commands. */
export function fullMachinesCast(setting: Setting, parts: Partial<HostingParts> = {}): HostingCast {
  const cast = castOf(setting, parts, {
    machine: shelf,
    versions: [shelf],
    called: [counter],
    calls: shelfCalls,
    query: "lengths",
    quota: shelfQuota(setting.report, setting.reached),
    newStore() {
      const store = newStore();
      // No command sets so small a quota.
      store.revisions?.quota.set({ quotaBytes: shelfQuotaBytes, isQuotaSet: true });
      return store;
    },
  });
  const restarts = restartsAfter("machines-full-again", setting.randomness.stream("full-restarts"));
  return { ...cast, aimedFaults: [...(cast.aimedFaults ?? []), ...restarts] };
}

function drawVersions(setting: Setting, all: readonly MachineDefinition[]): readonly MachineDefinition[] {
  const randomness = setting.randomness.stream("versions");
  return randomness.sample(all, randomness.pick([1, 2, 3, 3])).toSorted((one, other) => one.version - other.version);
}

function castOf<Machine extends MachineDefinition>(
  setting: Setting,
  parts: Partial<HostingParts>,
  program: Program<Machine>,
): HostingCast {
  const { report, reached } = setting;
  const { machine, versions } = program;
  const { dispatcher = (options) => new Dispatcher(options) } = parts;
  const subscribed = { machine: machine.name, version: machine.version, name: program.query, input: undefined };
  const randomness = setting.randomness.stream("machine-cast");
  const depositions = new Depositions(setting);
  const clocks = new WallClocks(randomness.stream("wall-clocks"), setting.now);
  const aborts = new Aborts(setting, () => true);
  const model = new Model(report, reached, aborts, program.quota);
  const executions = new Executions(model, report, reached);
  // An upgrade may begin before the last one has reached all nodes.
  const apartMs = randomness.pick([200, 1300]);
  const upgrades = versions
    .slice(1)
    .map((_, index) => upgradeOf(setting, () => cast.nodes, { firstMs: 600 + index * apartMs, everyMs: 400 }));
  // New callers come with the first new node.
  let newest = machine.version;
  const workload = machineWorkload(machine, program.calls, executions.statesOf, () =>
    randomness.integer(machine.version, newest),
  );
  let members = (): readonly number[] => [];
  const cast: HostingCast = hostingCast(
    { ...setting, machine: program.newStore, workload },
    {
      ...parts,
      dispatcher: (options) => dispatcher({ ...options, executor: depositions.slowed(options) }),
      clocks,
      executions,
      pieceSizes: [20, 20, 50],
      abortOf: aborts.draw,
      codeOf(node) {
        const code = versions[upgrades.filter((upgrade) => upgrade.isUpgraded(node)).length] ?? machine;
        newest = Math.max(newest, code.version);
        return [...program.called, code];
      },
      checkedBy: ({ consensus }) => (members = () => consensus.members.members),
      failed: (node, { message }) => report("replicas", `node ${node} raises an alarm: ${message}`),
    },
  );
  const subscribers: Subscriber[] = [];
  const unsettledTimer = awaitingTimers(executions, clocks);
  let made = 0;
  return {
    ...cast,
    clients: cast.clients + randomness.integer(0, 2),
    plannedFaults: upgrades.flatMap((upgrade) => upgrade.restarts()),
    aimedFaults: [...(cast.aimedFaults ?? []), ...depositions.faults()],
    newCaller(surroundings) {
      if (++made <= cast.clients) return aborts.endingWith(cast.newCaller(surroundings));
      const options = {
        surroundings,
        access: accessOf(members, setting),
        askReplica: surroundings.send,
        report,
        reached,
      };
      const subscriber = new Subscriber({ ...options, query: subscribed, statesOf: executions.statesOf });
      subscribers.push(subscriber);
      return subscriber;
    },
    unsettled(isUp) {
      const isBehind = subscribers.some(({ answer }) => answer !== model.answerTo(subscribed.machine, subscribed.name));
      return cast.unsettled(isUp) ?? unsettledTimer() ?? (isBehind ? "a subscriber lacks the last answer" : undefined);
    },
    finalCheck(history) {
      cast.finalCheck(history);
      checkOrder(history.events, report);
    },
  };
}
