/**
 * Runs in which replicas compare their states, and the memory of some is damaged. The damage is a mark in the state that no
 * answer depends on. So the usual checkers of answers still hold, and a snapshot carries the mark to whoever copies it.
 */
import { StoreWithMachines } from "@synod/node-state/internal";
import { addressOf, nodeOf, roleOf, type RoleStatus } from "@synod/protocol";
import { PartsReader, ReplyReader } from "@synod/replica/internal";
import { newStore } from "@synod/store/internal";
import type { ByteReader, ByteWriter } from "@synod/wire";
import { simulationOf, type Report, type Run, type RunOptions, type Setting } from "../../src/index.ts";
import { microsecondsPerSecond } from "../../src/internal.ts";
import { Executions } from "../../src/machines/executions.ts";
import { hostingCast, type HostingCast } from "../../src/machines/hosting.ts";
import { WallClocks } from "../../src/machines/wall-clocks.ts";
import { newMultiProtocol } from "../../src/protocols/multi/multi.ts";

export interface Damage {
  readonly node: number | "leader";
  /** The damage comes with the first command after this time, in seconds. */
  readonly at: number;
  /** Whether it comes again when the node applies that command again, as with a stuck bit. */
  readonly recurs?: boolean;
}

export interface DamageOptions extends RunOptions {
  /** Without any, the store is alone, and every alarm is a violation. */
  readonly damages: readonly Damage[];
  /** Nodes that start within these seconds trust a node. */
  readonly trust?: { readonly node: number; readonly from: number; readonly until: number };
}

interface Seen {
  readonly alarms: string[];
  /** The nodes that have got a mark with the snapshot of another one. */
  readonly infected: number[];
  readonly machines: Map<number, MarkedMachine>;
  readonly statuses: Map<number, () => RoleStatus>;
}

export interface DamagedRun extends Run, Pick<Seen, "alarms" | "infected"> {
  /** For each node that has started, its mark at the end, and whether it answers. */
  readonly ends: readonly { readonly mark: number; readonly answers: boolean; readonly hasAgreed: boolean }[];
}

export function runWithDamage({ damages, trust, ...options }: DamageOptions): DamagedRun {
  const seen: Seen = { alarms: [], infected: [], machines: new Map(), statuses: new Map() };
  const cast = (setting: Setting): HostingCast => castOf(setting, damages, trust, seen);
  const run = simulationOf({ ...newMultiProtocol(), cast }).run({
    ...options,
    ...(damages.length > 0 && { machine: newStore }),
  });
  const ends = Array.from(seen.machines, ([node, { mark }]) => {
    const { halted, agreedSlot } = seen.statuses.get(node)?.() ?? {};
    return { mark, answers: halted !== true, hasAgreed: Number(agreedSlot) > 0 };
  });
  return { ...run, alarms: seen.alarms, infected: seen.infected, ends };
}

class MarkedMachine extends StoreWithMachines {
  applied: (slot: number) => void = () => undefined;
  restored: () => void = () => undefined;
  /** Whether the replica has raised an alarm, and still has that state. */
  isAccused = false;
  mark = 0;

  override apply(command: ByteReader, reply: ByteWriter, slot = 0): void {
    super.apply(command, reply, slot);
    this.applied(slot);
  }

  override snapshot(): IterableIterator<Uint8Array> {
    return [Uint8Array.of(this.mark, 0, 0, 0), ...super.snapshot()].values();
  }

  override restore(parts: Iterable<Uint8Array>): void {
    const reader = new PartsReader(parts);
    const mark = reader.u32("mark");
    super.restore(reader.rest());
    this.mark = mark;
    this.isAccused = false;
    this.restored();
  }
}

function castOf(setting: Setting, damages: readonly Damage[], trust: DamageOptions["trust"], seen: Seen): HostingCast {
  const { randomness, reached, now } = setting;
  const seconds = (): number => now() / microsecondsPerSecond;
  const struck = new Map<Damage, { readonly node: number; readonly slot: number }>();
  /** For each time of a damage, the last slot that any node had applied by then. So damages of one time meet in one slot. */
  const lastSlots = new Map<number, number>();
  let hasTrustedStarted = false;
  const strike = (machine: MarkedMachine, node: number, slot: number): void => {
    for (const [index, damage] of damages.entries()) {
      const before = struck.get(damage);
      const lastSlot = lastSlots.get(damage.at) ?? 0;
      if (seconds() < damage.at) lastSlots.set(damage.at, Math.max(slot, lastSlot));
      const isDue =
        seconds() >= damage.at &&
        slot > lastSlot &&
        node === (damage.node === "leader" ? cast.leader?.() : damage.node);
      if (before === undefined ? !isDue : !damage.recurs || before.node !== node || before.slot !== slot) continue;
      struck.set(damage, { node, slot });
      machine.mark = index + 1;
      reached.count("memory-damaged");
    }
  };
  // After the damage, states differ, and a repair may go back to an earlier slot.
  const report: Report = (checker, message, during) => {
    const isExpected = checker === "delivery" || (checker === "replicas" && message.startsWith("after slot"));
    if (struck.size === 0 || !isExpected) setting.report(checker, message, during);
  };
  const cast = hostingCast(
    { ...setting, report },
    {
      clocks: new WallClocks(randomness.stream("wall-clocks"), now),
      executions: new Executions({ chosen: () => undefined }, report, reached),
      codeOf: () => [],
      // More often than real replicas, so that comparisons meet the faults of a short run.
      comparisonMs: randomness.stream("comparisons").pick([30, 200, 1000]),
      newMachine(store, host, node) {
        const machine = new MarkedMachine(store, host);
        const startedAt = now();
        hasTrustedStarted ||= node === trust?.node && seconds() >= trust.from;
        machine.applied = (slot) => strike(machine, node, slot);
        machine.restored = () => void (now() > startedAt && machine.mark !== 0 && seen.infected.push(node));
        seen.machines.set(node, machine);
        return machine;
      },
      failed(node, { message }) {
        if (struck.size === 0) report("comparison", `a false alarm: ${message}`);
        seen.alarms.push(message);
        const machine = seen.machines.get(node);
        if (machine !== undefined) machine.isAccused = message.includes("than the majority");
      },
      trustedNode: () => (trust && seconds() >= trust.from && seconds() < trust.until ? trust.node : undefined),
    },
  );
  const sent = cast.watcher.sent.bind(cast.watcher);
  cast.watcher.sent = (from, to, message) => {
    sent(from, to, message);
    if (message.kind !== "Response") return;
    const isHalted = new ReplyReader().read(message.reply).kind === "halted";
    if (isHalted && struck.size === 0) report("comparison", `node ${nodeOf(from)} does not answer, without a reason`);
    if (!isHalted && seen.machines.get(nodeOf(from))?.isAccused === true) {
      report("comparison", `node ${nodeOf(from)} answers, although it differs from the majority`);
    }
    if (!isHalted && trust !== undefined && seconds() >= trust.from && !hasTrustedStarted) {
      report("comparison", `node ${nodeOf(from)} answers before the trusted node has started`);
    }
  };
  return {
    ...cast,
    consumer(role, life) {
      const newConsumer = cast.consumer(role, life);
      if (newConsumer === undefined || roleOf(life.address) !== "learner") return newConsumer;
      return (front) => {
        const consumer = newConsumer(front);
        seen.statuses.set(nodeOf(life.address), () => consumer.status());
        return consumer;
      };
    },
    unsettled(isUp) {
      const running = [...seen.machines].filter(([node]) => isUp(addressOf("learner", node)));
      const silent = running.find(([node]) => seen.statuses.get(node)?.()["halted"] === true);
      if (silent !== undefined) return `node ${silent[0]} does not answer`;
      return new Set(running.map(([, { mark }]) => mark)).size > 1 ? "the replicas differ" : cast.unsettled(isUp);
    },
  };
}
