/**
 * Rebuilds a state outside a node: restores a snapshot, applies the values after it as a learner would, and compares the result
 * with a recorded digest. A recovery gives it the files of survivors, and a restore those of a continuous backup.
 */
import { importEarlierCode, importMachine, keyValueModule, reportRejectionsOf } from "@synod/actors/internal";
import type { MachineModule } from "@synod/actors/internal";
import { splitMemberships } from "@synod/driver/internal";
import { batchKind } from "@synod/executor/internal";
import { StoreWithMachines } from "@synod/node-state/internal";
import { isMembershipValue, noOp } from "@synod/protocol/internal";
import { Replica, type MachineError, type StateMachine } from "@synod/replica/internal";
import { requireRows, RowsReader } from "@synod/rows/internal";
import type { KeyValueMachine } from "@synod/store/internal";
import type { ByteReader, ByteWriter } from "@synod/wire";
import { compare, type Comparison, type Recorded } from "./recorded-digests.ts";
import { ReplayedRows, type RowsPlace } from "./replayed-rows.ts";

/** The user's code that the nodes ran, as in their configuration. */
export interface MachineCode {
  /** Only the commands in a log of an earlier release need these. */
  readonly machines?: readonly string[] | undefined;
  readonly machine?: MachineModule | undefined;
}

/** Returns a function that makes an empty state. Rejects if the code of `machine` cannot be loaded. */
export async function loadReplayed({
  machine = keyValueModule,
  machines = [],
}: MachineCode): Promise<() => StateMachine> {
  const isStore = machine.url === keyValueModule.url;
  if (!isStore) reportRejectionsOf(machine.url);
  const make = (await importMachine(machine))[machine.factory];
  if (typeof make !== "function") throw new TypeError(`${machine.url} exports no function named ${machine.factory}`);
  if (!isStore) return () => make();
  const earlierCode = await importEarlierCode(machines.map((url) => ({ url })));
  return () => new ReplayedStore(make() as KeyValueMachine, { wallClock: () => 0, earlierCode });
}

export class Replayer {
  readonly replica: Replica;
  /** Undefined if another state machine runs in place of the store. */
  readonly store: ReplayedStore | undefined;
  /** Undefined until the state is the one whose digests were recorded. */
  comparison: Comparison | undefined;
  /** Undefined if only their position is followed. */
  readonly rows: ReplayedRows | undefined;
  readonly #skipped = new RowsReader();
  #recorded: Recorded | undefined;

  /** @param place without it, the rows are left out @throws StorageError, RowsDamaged */
  constructor(machine: StateMachine, place?: RowsPlace) {
    this.replica = new Replica({ machine, node: 0 });
    this.store = machine instanceof ReplayedStore ? machine : undefined;
    if (this.store === undefined) return;
    this.rows = place && new ReplayedRows(place);
    if (this.rows === undefined) this.store.rows.close();
    else this.store.rows = this.rows;
  }

  /** Undefined for a machine in place of the store, and for the store of an earlier release. */
  get revision(): number | undefined {
    return this.store?.revision;
  }

  /** Takes the next part of a learner's snapshot, and returns what `restore` needs of it. @throws like `ReplayedRows.read` */
  takeRows(part: Uint8Array): Uint8Array {
    if (this.rows !== undefined) return this.rows.read(part) ?? noBytes;
    const { rest = noBytes } = this.#skipped.take(part);
    if (this.#skipped.start !== undefined) requireRows(this.#skipped.start);
    return rest;
  }

  /** Takes a learner's snapshot without its rows. Returns its history of memberships. */
  restore(snapshot: Iterable<Uint8Array>, slot: number): Uint8Array {
    const { memberships, parts } = splitMemberships(snapshot);
    this.replica.restore(parts, slot);
    return memberships;
  }

  /** Sets the digests for `comparison`; undefined for none. */
  compareWith(recorded: Recorded | undefined): void {
    this.#recorded = recorded;
    this.comparison ??= compare(this.replica, recorded);
  }

  /** @throws ReplayHalted, RowsDamaged, StorageError */
  apply(slot: number, value: Uint8Array): void {
    this.replica.apply(slot, isMembershipValue(value) ? noOp : value, () => undefined);
    this.rows?.keepUp();
    const { halted } = this.replica;
    if (halted !== undefined) throw new ReplayHalted(slot, halted);
    this.comparison ??= compare(this.replica, this.#recorded);
  }

  /** The state as a backup has it. @throws RowsDamaged, StorageError */
  *state(): Generator<Uint8Array, undefined> {
    yield* this.rows?.parts() ?? [];
    yield* this.replica.snapshot();
    return undefined;
  }

  /** Removes the rows. */
  close(): void {
    this.rows?.close();
  }
}

const noBytes = new Uint8Array(0);

export class ReplayHalted extends Error {
  /** Whether the replay was given other code than the nodes ran. Otherwise a command has failed. */
  readonly lacksCode: boolean;

  constructor(slot: number, halted: MachineError) {
    super(`slot ${slot} cannot be applied: ${halted.message}${adviceFor(halted)}`);
    this.lacksCode = halted.method === "code";
  }
}

function adviceFor({ method, message }: MachineError): string {
  if (method === "code") return "; name its modules with --machines";
  if (!message.includes("Maximum call stack size exceeded")) return "";
  // A node's thread has 4 MB of stack. The main thread has only 1 MB, and a running program cannot raise that. Systems give it 8 MB.
  return `; if the nodes have run that command, keep the code, and give this program more stack: node --stack-size=7000 ${process.argv[1]} ...`;
}

/** One slot may write many revisions, so a replay must be able to end inside it. */
class ReplayedStore extends StoreWithMachines {
  lastRevision = Infinity;
  /** The revision before the last command. One command of an import writes many. */
  previousRevision = 0;

  get revision(): number | undefined {
    return this.store.revisions?.current;
  }

  override apply(command: ByteReader, reply: ByteWriter, slot?: number): void {
    const { revision = 0 } = this;
    if (revision >= this.lastRevision) return;
    this.previousRevision = revision;
    if (command.source[command.offset] === batchKind.claim && this.rows instanceof ReplayedRows)
      this.rows.isNewEpoch = true;
    super.apply(command, reply, slot);
  }
}
