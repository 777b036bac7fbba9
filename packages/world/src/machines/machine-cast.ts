/** Runs of Multi-Paxos whose clients call machines and subscribe to them. In some, the nodes get new code one after the other. */
import { newStore } from "@synod/machines";
import type { Setting } from "../protocol.ts";
import { accessOf } from "../protocols/multi/multi.ts";
import { Aborts } from "./aborts.ts";
import { audit, bank, bankCalls, oldBank } from "./bank.ts";
import { checkOrder, machineWorkload } from "./calls.ts";
import { awaitingTimers, upgradeOf } from "./course.ts";
import { Executions } from "./executions.ts";
import { hostingCast, type HostingCast, type HostingParts } from "./hosting.ts";
import { Model } from "./model.ts";
import { Subscriber } from "./subscriber.ts";
import { WallClocks } from "./wall-clocks.ts";

const upgradeChance = 2 / 3;
const subscribed = { machine: bank.name, version: oldBank.version, name: "balances", input: undefined };

/** @param parts parts that replace the real ones */
export function machineCast(setting: Setting, parts: Partial<HostingParts> = {}): HostingCast {
  const { report, reached } = setting;
  const randomness = setting.randomness.stream("machine-cast");
  const clocks = new WallClocks(randomness.stream("wall-clocks"), setting.now);
  const aborts = new Aborts(setting, () => true);
  const model = new Model(report, reached, aborts);
  const executions = new Executions(model, report, reached);
  const isUpgrade = randomness.chance(upgradeChance);
  const upgrade = upgradeOf(setting, () => (isUpgrade ? cast.nodes : []), { firstMs: 600, everyMs: 400 });
  // New callers come with the first new node.
  let newest = oldBank.version;
  const workload = machineWorkload(bank, bankCalls, executions.statesOf, () =>
    randomness.integer(oldBank.version, newest),
  );
  let members = (): readonly number[] => [];
  const cast: HostingCast = hostingCast(
    { ...setting, machine: newStore, workload },
    {
      ...parts,
      clocks,
      executions,
      pieceSizes: [20, 20, 50],
      abortOf: aborts.draw,
      codeOf(node) {
        const code = upgrade.isUpgraded(node) ? bank : oldBank;
        newest = Math.max(newest, code.version);
        return [audit, code];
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
    people: cast.people + randomness.integer(0, 2),
    plannedFaults: upgrade.restarts(),
    newCaller(surroundings) {
      if (++made <= cast.people) return aborts.endingWith(cast.newCaller(surroundings));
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
