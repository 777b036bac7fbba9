/** Background work on tables: it converts and indexes rows after a deploy, deletes dropped tables, and updates the figures. */
import { utf8 } from "@synod/replica/internal";
import { crc32c } from "@synod/wire";
import type { Invocations } from "./invocations.ts";
import type { Machine } from "./machine.ts";
import type { Machines } from "./machines.ts";
import type { Quota } from "./quota.ts";
import type { Pass, TableRecord } from "./tables/catalog.ts";
import { continuePass } from "./tables/pass.ts";
import type { StoredTable } from "./tables/stored-table.ts";
import { tableSummaries, type TableSummary } from "./tables/summaries.ts";
import { invocationKind } from "./turn.ts";

/** Its share of a turn. Calls wait for that long. */
const sliceMs = 5;
const sliceRows = 2000;
const sliceBytes = 512 * 1024;
/** The figures are at most this old. */
const figuresMs = 100;

const noRoom = "the rows have reached their limit; delete some, or raise rowLimitBytes";

export interface TableWorkParts {
  readonly machines: Machines;
  readonly invocations: Invocations;
  readonly quota: Quota;
  readonly notify: (notice: string) => void;
  readonly nowMs: () => number;
}

export class TableWork {
  /** By machine. Rows cannot be read between turns, when the figures are taken. */
  summaries: ReadonlyMap<string, readonly TableSummary[]> = new Map();
  areSummariesOld = false;
  readonly #parts: TableWorkParts;
  /** By table: the stored row at which its pass has failed. It is tried again when it changes, after a deploy, or by the next executor. */
  readonly #failedRows = new WeakMap<Machine, Map<number, string | undefined>>();
  #summarizedAtMs = -Infinity;

  constructor(parts: TableWorkParts) {
    this.#parts = parts;
  }

  /** Called at the end of each turn in charge. Returns when it wants the next one. */
  run(): number {
    const { machines, nowMs } = this.#parts;
    const { catalog, rows } = machines;
    const names = catalog.machines;
    if (names.length === 0 && !catalog.hasDropped && this.summaries.size === 0) return Infinity;
    const startMs = nowMs();
    const endBytes = rows.dirtyBytes + sliceBytes;
    const maxRows = catalog.passRows ?? sliceRows;
    let count = 0;
    let isOver = false;
    // Each turn does something, however late it is.
    const hasTime = (): boolean =>
      !(isOver ||= count++ > 0 && (count > maxRows || rows.dirtyBytes > endBytes || nowMs() > startMs + sliceMs));
    for (const machine of names) {
      for (const { name, pass } of catalog.tablesOf(machine)) {
        const running = pass && machines.find({ machine, version: 0 });
        const table = running?.tables.get(name);
        if (pass !== undefined && running !== undefined && table !== undefined)
          this.#continue(running.data, table, pass, hasTime);
      }
    }
    const deletions = catalog.deleteDropped();
    while (catalog.hasDropped && hasTime()) deletions.next();
    this.areSummariesOld ||= rows.dirtyBytes > 0 || this.summaries.size !== names.length;
    if (this.areSummariesOld && startMs >= this.#summarizedAtMs + figuresMs) {
      this.summaries = new Map(names.map((machine) => [machine, tableSummaries(catalog, machine)]));
      this.#summarizedAtMs = startMs;
      this.areSummariesOld = false;
    }
    if (isOver) return startMs;
    return this.areSummariesOld ? this.#summarizedAtMs + figuresMs : Infinity;
  }

  #continue(data: Machine, table: StoredTable, pass: Pass, hasTime: () => boolean): void {
    const { invocations, quota, notify } = this.#parts;
    const { name: machine } = data;
    const { id, name } = table.record;
    const failed = this.#failedRows.get(data) ?? new Map<number, string | undefined>();
    if (failed.has(id) && failed.get(id) === table.cellOf(pass.next).value) return;
    failed.delete(id);
    if (quota.areRowsFull) return this.#save(machine, table, { ...table.record, pass: { ...pass, obstacle: noRoom } });
    const record = continuePass(table, pass, {
      hasTime,
      notify: (notice) => notify(`the machine ${machine}: ${notice}`),
      convert: (key, work) =>
        invocations.run([invocationKind.conversion, id, crc32c(utf8(key))], machine, `${name}.migrate`, work),
    });
    if (record.pass?.obstacle === undefined) return this.#save(machine, table, record);
    this.#failedRows.set(data, failed.set(id, table.cellOf(record.pass.next).value));
    const obstacle = `${record.pass.obstacle}; replace or delete that row, or deploy a version that can handle it`;
    this.#save(machine, table, { ...record, pass: { ...record.pass, obstacle } });
  }

  #save(machine: string, { record: old }: StoredTable, record: TableRecord): void {
    const { catalog } = this.#parts.machines;
    const obstacle = record.pass?.obstacle;
    if (obstacle !== undefined && obstacle !== old.pass?.obstacle)
      this.#parts.notify(`the table ${old.name} of the machine ${machine} cannot be converted or indexed: ${obstacle}`);
    catalog.save(
      machine,
      catalog.tablesOf(machine).map((each) => (each.id === old.id ? record : each)),
    );
  }
}
