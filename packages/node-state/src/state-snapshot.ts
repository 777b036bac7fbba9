/**
 * The snapshot of a cluster's state:
 *
 *     0xfffffffd u32 | 3 u32 | time integer | sections bytes | machine data | the store
 *     0xfffffffd u32 | 2 u32 | time integer | sections bytes | journals | the store    before the first claim of an executor
 *     0xfffffffd u32 | 1 u32 | earlier machines | the store        before the conversion
 *     the store                                                    before the conversion, without machines
 */
import { MachineData } from "@synod/executor/internal";
import { PartsReader, partsOf } from "@synod/replica/internal";
import type { ReplicaRows } from "@synod/rows/internal";
import { ByteWriter } from "@synod/wire";
import { EarlierMachines } from "./migrations/earlier-machines.ts";
import { Journals } from "./migrations/journals/journals.ts";
import { Sections } from "./sections/sections.ts";

/** No snapshot of the store begins like this. */
const mark = 0xfffffffd;
const formatVersion = { earlier: 1, journals: 2, rows: 3 } as const;

/** What is replicated beside the store. */
export type State = EarlierMachines | CurrentState;

export interface CurrentState {
  /** The time in the log, in milliseconds since 1970. */
  nowMs: number;
  readonly sections: Sections;
  machines: MachineData | Journals;
}

export function writeState(state: State, store: IterableIterator<Uint8Array>): IterableIterator<Uint8Array> {
  const isEarlier = state instanceof EarlierMachines;
  if (isEarlier && !state.hasMachines) return store;
  const start = new ByteWriter();
  start.u32(mark);
  start.u32(formatVersion[isEarlier ? "earlier" : state.machines instanceof Journals ? "journals" : "rows"]);
  if (!isEarlier) {
    start.integer(state.nowMs);
    start.bytes(state.sections.bytes());
  }
  const machines = (isEarlier ? state : state.machines).snapshot()[Symbol.iterator]();
  function* parts(): Generator<Uint8Array, undefined> {
    yield start.take();
    yield* { [Symbol.iterator]: () => machines };
    yield* store;
    return undefined;
  }
  return partsOf(parts(), () => [machines, store].forEach((each) => each.return?.()));
}

/** `store` is the rest of the snapshot. @throws DecodeError */
export function readState(
  parts: Iterable<Uint8Array>,
  rows: ReplicaRows,
): {
  readonly state: State;
  readonly store: Iterable<Uint8Array>;
} {
  const reader = new PartsReader(parts);
  const first = reader.raw(4, "snapshot start");
  if (new PartsReader([first]).u32("mark") !== mark)
    return { state: new EarlierMachines(), store: after(first, reader.rest()) };
  const version = reader.u32("version");
  if (version === formatVersion.earlier) return { state: EarlierMachines.read(reader), store: reader.rest() };
  if (version < formatVersion.earlier || version > formatVersion.rows)
    throw reader.error("version", `at most ${formatVersion.rows}`);
  const nowMs = reader.integer("time");
  const sections = Sections.read(reader.bytes("sections"));
  const machines = version === formatVersion.journals ? Journals.read(reader) : MachineData.read(reader, rows);
  return { state: { nowMs, sections, machines }, store: reader.rest() };
}

function* after(first: Uint8Array, rest: Iterable<Uint8Array>): Generator<Uint8Array, undefined> {
  yield first;
  yield* rest;
  return undefined;
}
