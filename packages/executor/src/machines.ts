/** The machines of an executor: their data, and the code that this node has for them. A machine begins or migrates at its first call. */
import type { BuiltInMachine, MachineDefinition, Need } from "@synod/machines/internal";
import { messageOf, RefusalError, utf8 } from "@synod/replica/internal";
import { noLimit, readValue, writeExact } from "@synod/values/internal";
import { ByteReader, ByteWriter, crc32c } from "@synod/wire";
import { beginItem, writeSummary, type Summary } from "./batches/items.ts";
import { Journal } from "./journal.ts";
import type { Rows } from "./rows.ts";
import { Machine, type Roots } from "./machine.ts";
import { firstState, migratedState } from "./migration.ts";
import { progressKeyOf } from "./migrations/earlier-timers.ts";
import type { Invocations } from "./invocations.ts";
import { Catalog } from "./tables/catalog.ts";
import { deploy, tablesFor } from "./tables/deploy.ts";
import type { StoredTables } from "./tables/table-call.ts";
import { Timers } from "./timers.ts";
import { invocationKind } from "./turn.ts";

/** A machine whose data have the version of its code. */
export interface Running {
  readonly code: MachineDefinition;
  readonly data: Machine;
  readonly tables: StoredTables;
}

/** A version of a machine whose `initial` or `migrate` has failed. */
export interface FailedBegin extends Need {
  readonly reason: string;
}

/** A machine whose code this node lacks. Its objects are loaded only when somebody inspects them. */
interface Foreign {
  readonly journal: Journal;
  readonly summary: Summary;
  data?: Machine;
}

export class Machines {
  readonly rows: Rows;
  readonly catalog: Catalog;
  readonly builtIn: ReadonlyMap<string, BuiltInMachine>;
  readonly #invocations: Invocations;
  readonly #batch: ByteWriter;
  readonly #notify: (notice: string) => void;
  readonly #code = new Map<string, MachineDefinition>();
  /** Why a version that this node has cannot begin. */
  readonly #failures = new Map<string, FailedBegin>();
  readonly #loaded = new Map<string, Machine>();
  /** The machines whose code this node lacks. */
  readonly #foreign = new Map<string, Foreign>();
  readonly #running = new Map<string, Running>();

  /** Only the executor in charge may let a machine begin or migrate. */
  mayBegin = false;

  /** @param batch gets the items of machines that begin or are removed */
  constructor(
    builtIn: readonly BuiltInMachine[],
    code: readonly MachineDefinition[],
    invocations: Invocations,
    rows: Rows,
    batch: ByteWriter,
    notify: (notice: string) => void,
  ) {
    this.builtIn = new Map(builtIn.map((each) => [each.definition.name, each]));
    for (const each of [...builtIn.map(({ definition }) => definition), ...code]) this.#code.set(each.name, each);
    this.#invocations = invocations;
    this.rows = rows;
    this.catalog = new Catalog(rows, (machine) => this.#running.delete(machine));
    this.#batch = batch;
    this.#notify = notify;
  }

  get loaded(): Iterable<Machine> {
    return this.#loaded.values();
  }

  get code(): readonly Need[] {
    return Array.from(this.#code.values(), ({ name, version }) => ({ machine: name, version }));
  }

  get sizeBytes(): number {
    let sum = 0;
    for (const { sizeBytes } of this.#loaded.values()) sum += sizeBytes;
    for (const { summary } of this.#foreign.values()) sum += summary.sizeBytes;
    return sum;
  }

  /** What the journals take of the rows. */
  get journalBytes(): number {
    let sum = 0;
    for (const each of [this.#loaded, this.#foreign]) for (const { journal } of each.values()) sum += journal.sizeBytes;
    return sum;
  }

  get failedBegins(): readonly FailedBegin[] {
    return [...this.#failures.values()];
  }

  /** The machines that newer code has migrated, or whose timers wait for code that this node lacks. */
  get outdated(): readonly Need[] {
    const newer = [...this.#loaded.values()].filter(({ name, version }) => !this.has({ machine: name, version }));
    const timed = [...this.#foreign].filter(([, { summary }]) => summary.timers > 0);
    return [
      ...newer.map(({ name, version }) => ({ machine: name, version })),
      ...timed.map(([machine, { summary }]) => ({ machine, version: summary.version })),
    ];
  }

  dataOf(name: string): Machine | undefined {
    return this.#loaded.get(name);
  }

  /** The machines that have data or code. */
  get names(): ReadonlySet<string> {
    return new Set([...this.#code.keys(), ...this.#loaded.keys(), ...this.#foreign.keys()]);
  }

  codeOf(name: string): MachineDefinition | undefined {
    return this.#code.get(name);
  }

  /** Undefined if the machine has not begun. */
  summaryOf(name: string): Summary | undefined {
    return (this.#loaded.get(name) ?? this.#foreign.get(name))?.summary;
  }

  /** The state as it is stored, with or without its code. A machine that has not begun does so. */
  stateOf(name: string): object | undefined {
    if (this.summaryOf(name) === undefined) this.prepare({ machine: name, version: 0 });
    const foreign = this.#foreign.get(name);
    return (foreign === undefined ? this.#loaded.get(name) : (foreign.data ??= new Machine(foreign.journal)))?.roots[0];
  }

  clear(): void {
    for (const each of [this.#loaded, this.#foreign, this.#running, this.catalog]) each.clear();
  }

  /** Loads what other executors have written to the rows. */
  follow(): void {
    this.catalog.load();
    const journals = new Map(Journal.all(this.rows).map((journal) => [journal.name, journal]));
    for (const [name, data] of this.#loaded)
      if (journals.get(name)?.continues(data.journal) !== true) this.#forget(name);
    this.#foreign.clear();
    for (const [name, journal] of journals) {
      const data = this.#loaded.get(name);
      if (data !== undefined) data.follow(journal);
      else if (this.#code.has(name)) this.#loaded.set(name, new Machine(journal));
      else this.#foreign.set(name, { journal, summary: journal.summary });
    }
  }

  /** The machine, if it can run a call without beginning or migrating. */
  find({ machine, version }: Need): Running | undefined {
    let running = this.#running.get(machine);
    if (running === undefined) {
      const code = this.#code.get(machine);
      const data = this.#loaded.get(machine);
      if (code === undefined || code.version !== data?.version) return undefined;
      const tables = tablesFor(this.catalog, code);
      if (tables !== undefined) this.#running.set(machine, (running = { code, data, tables }));
    }
    return running !== undefined && running.code.version >= version ? running : undefined;
  }

  /** Lets a machine begin or migrate, if it must. Returns the code that this node lacks for a call, if any. */
  prepare(need: Need): Need | undefined {
    if (this.find(need) !== undefined) return undefined;
    const { machine } = need;
    const code = this.#code.get(machine);
    const old = this.#loaded.get(machine);
    const version = Math.max(need.version, (old ?? this.#foreign.get(machine)?.summary)?.version ?? 0);
    if (code === undefined || code.version < version) return { machine, version };
    this.#begin(code, old);
    return this.prepare(need);
  }

  /** @throws RefusalError if this node lacks the code, or the caller is too old */
  require(need: Need): Running {
    this.#refuseEarlierCaller(need);
    const lacking = this.prepare(need);
    const running = this.find(need);
    if (running !== undefined) return running;
    const { machine, version } = lacking ?? need;
    const own = this.#code.get(machine)?.version ?? Infinity;
    const isRollback = own < (this.#loaded.get(machine)?.version ?? 0);
    const remedy = isRollback
      ? `the data are newer than version ${own}, and only a further version can undo a change`
      : "add it to the option machines of all nodes, or see their logs for a failed initial or migrate";
    const advice = `no running node has its code; ${remedy}`;
    throw new RefusalError(
      `version ${version} of the machine ${machine} cannot run: ${this.#failures.get(machine)?.reason ?? advice}`,
    );
  }

  /** Returns whether it had data. @throws RefusalError while this node has its code, because the next call would begin it anew */
  remove(name: string): boolean {
    if (this.#code.has(name) || this.#failures.has(name)) {
      throw new RefusalError(`the nodes still have the machine ${name}; take it out of their option machines first`);
    }
    this.#foreign.get(name)?.journal.remove();
    if (!this.#foreign.delete(name)) return false;
    this.catalog.save(name, []);
    new Timers(this.rows, name).drop(this.catalog);
    this.rows.set(progressKeyOf(name), undefined);
    beginItem(this.#batch, "remove", name);
    return true;
  }

  has({ machine, version }: Need): boolean {
    return (this.#code.get(machine)?.version ?? 0) >= version;
  }

  /** A built-in machine has its data in tables now, and gets this version. */
  dropObjects({ journal }: Machine, version: number, timers: number): void {
    const { base, sizeBytes } = baseOf([{}]);
    this.#replace(journal, base, { version, sizeBytes, timers });
  }

  /** A built-in machine has only the calls of its present version. Version 0 stands for any. */
  #refuseEarlierCaller({ machine, version }: Need): void {
    if (version === 0 || version >= (this.builtIn.get(machine)?.definition.version ?? 0)) return;
    throw new RefusalError(
      `this program has an earlier release of Synod than the nodes, and cannot use ${machine}; upgrade it`,
    );
  }

  #replace(journal: Journal, base: Uint8Array, summary: Summary): void {
    journal.begin(base);
    journal.save(summary);
    this.#running.delete(journal.name);
    this.#loaded.set(journal.name, new Machine(journal, base));
    writeSummary(this.#batch, journal.name, summary);
  }

  #forget(name: string): void {
    for (const each of [this.#loaded, this.#foreign, this.#running]) each.delete(name);
  }

  #begin(code: MachineDefinition, old: Machine | undefined): void {
    const { name, version } = code;
    const call = old === undefined ? "initial" : "migrate";
    const notify = (notice: string): void => this.#notify(`the machine ${name}: ${notice}`);
    const tablesOf = (step: MachineDefinition): StoredTables => deploy(this.catalog, step, old?.version ?? 0, notify);
    const roots = (): Roots => {
      if (old === undefined) return [firstState(code, tablesOf)];
      const [state] = old.roots;
      // `migrate` gets a copy, so that it changes nothing if it fails.
      const [copy] = readValue(new ByteReader(baseOf([state]).base)) as Roots;
      return [migratedState(code, copy, old.timers, old.version, tablesOf)];
    };
    try {
      // A command that calls this machine may still be undone.
      this.rows.lastingly(() => {
        const invocation = [invocationKind.begin, crc32c(utf8(name)), version] as const;
        const { base, sizeBytes } = this.#invocations.run(invocation, name, call, () => baseOf(roots()));
        if (old === undefined) new Timers(this.rows, name).create(this.catalog);
        const summary = { version, sizeBytes, timers: old?.summary.timers ?? 0 };
        this.#replace(old?.journal ?? new Journal(this.rows, name), base, summary);
      });
    } catch (failure) {
      this.rows.requireSound();
      this.catalog.load();
      const reason = `${call} failed: ${messageOf(failure)}; correct it, and start the nodes again`;
      this.#failures.set(name, { machine: name, version, reason });
      this.#notify(`version ${version} of the machine ${name} cannot begin: ${reason}`);
      if (old !== undefined && code.previous !== undefined) this.#code.set(name, code.previous);
      else this.#code.delete(name);
    }
  }
}

/** @throws TypeError if they are not plain data */
function baseOf(roots: Roots): { readonly base: Uint8Array; readonly sizeBytes: number } {
  const base = new ByteWriter();
  const sizeBytes = writeExact(base, roots, noLimit, [["state", roots[0]]]);
  return { base: base.view(), sizeBytes };
}
