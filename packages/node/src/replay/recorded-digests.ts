/**
 * Compares a replayed state with the digests that the replicas have put into the log. A replay runs the code that it is given. If that
 * was edited under the same version, it makes a state that the cluster never had. A difference is only a warning, because a machine
 * that is not deterministic must still be recoverable.
 */
import { headersOf, withEarlierSnapshots, type Replica, type StateMachine } from "@synod/replica/internal";
import { crc32c } from "@synod/wire";

export interface LoggedValue {
  readonly slot: number;
  readonly value: Uint8Array;
}

/** The digests of the state after a slot, by node. */
export interface Recorded {
  readonly slot: number;
  readonly digests: Map<number, number>;
  /** The first later slot with commands. Until then, the state stays the same. */
  readonly changedAt: number;
}

export interface Comparison {
  readonly slot: number;
  readonly digest: number;
  /** The nodes that had the replayed state. */
  readonly nodes: readonly number[];
  /** A sentence, unless most of the nodes that have reported had that state. */
  readonly difference: string | undefined;
}

/** Searches a log from its end, because a digest of a large state takes seconds: only one is computed. */
export async function lastRecorded(
  newestFirst: AsyncIterable<Iterable<LoggedValue>> | Iterable<Iterable<LoggedValue>>,
): Promise<Recorded | undefined> {
  let found: Omit<Recorded, "changedAt"> | undefined;
  let changedAt = Infinity;
  let before = Infinity;
  for await (const slots of newestFirst) {
    for (const { slot, value } of slots) {
      if (slot >= before) continue;
      // A slot that is missing may have changed the state.
      if (slot < before - 1 && before - 1 > (found?.slot ?? 0)) changedAt = Math.max(slot, found?.slot ?? 0) + 1;
      if (found !== undefined && slot <= found.slot) return { ...found, changedAt };
      before = slot;
      for (const { kind, check } of headersOf(value)) {
        if (kind === "request" || kind === "due") changedAt = slot;
        if (check?.step !== "digest") continue;
        // A node that replays its log may report an old comparison after a newer one.
        if (found === undefined || check.slot > found.slot) found = { slot: check.slot, digests: new Map() };
        if (check.slot === found.slot) found.digests.set(check.node, check.digest);
      }
    }
  }
  return found && { ...found, changedAt: before > found.slot + 1 ? found.slot + 1 : changedAt };
}

/** Undefined if the replica has not reached the recorded state yet, or is past it. */
export function compare({ appliedSlot, machine }: Replica, recorded: Recorded | undefined): Comparison | undefined {
  if (recorded === undefined || appliedSlot < recorded.slot || appliedSlot >= recorded.changedAt) return undefined;
  const { slot, digests } = recorded;
  const current = digestOf(machine);
  // An earlier release may have written the log.
  const digest = [...digests.values()].includes(current) ? current : withEarlierSnapshots(() => digestOf(machine));
  const nodes = [...digests.keys()].filter((node) => digests.get(node) === digest);
  const others = [...digests.keys()].filter((node) => !nodes.includes(node));
  const difference = `after slot ${slot}, the restored state differs from that of node ${others.join(" and ")}; check that the machines have the same code as on the nodes`;
  return { slot, digest, nodes, difference: nodes.length > others.length ? undefined : difference };
}

function digestOf(machine: StateMachine): number {
  let digest = 0;
  for (const part of machine.snapshot(true)) digest = crc32c(part, 0, part.length, digest);
  return digest;
}
