/**
 * Moves what earlier releases kept in memory into rows: the timers of all machines, and the objects of built-in ones. Each turn in
 * charge takes some steps, while all calls and timers wait. So the earlier data do not change, and the next executor can go on.
 */
import type { Conversion, ConversionContext, MachineDefinition } from "@synod/machines/internal";
import type { Clock } from "../clock.ts";
import type { Machine } from "../machine.ts";
import type { Machines } from "../machines.ts";
import { deploy, tablesFor } from "../tables/deploy.ts";
import { Table } from "../tables/handles.ts";
import { Timers } from "../timers.ts";
import { progressKeyOf } from "./earlier-timers.ts";

const sliceSteps = 2000;
const sliceBytes = 512 * 1024;
/** The time before the first notice, and between the further ones. */
const noticeMs = 5000;

interface Work {
  readonly steps: Iterator<() => void, undefined>;
  /** The number of steps that have left `steps`. */
  passed: number;
}

export class Conversions {
  readonly #machines: Machines;
  readonly #clock: Clock;
  readonly #nowMs: () => number;
  readonly #notify: (notice: string) => void;
  readonly #work = new WeakMap<Machine, Work>();
  #noticeAtMs = Infinity;
  #hasNotified = false;

  constructor(machines: Machines, clock: Clock, nowMs: () => number, notify: (notice: string) => void) {
    this.#machines = machines;
    this.#clock = clock;
    this.#nowMs = nowMs;
    this.#notify = notify;
  }

  /** Called in each turn in charge, before its calls. Returns false if something is left for the next one. */
  run(): boolean {
    const { rows, catalog, loaded } = this.#machines;
    const endBytes = rows.dirtyBytes + sliceBytes;
    let left = catalog.passRows ?? sliceSteps;
    for (const data of loaded) {
      if (data.roots.length === 1 && this.#conversionOf(data) === undefined) continue;
      if (!this.#continue(data, () => left-- > 0 && rows.dirtyBytes < endBytes)) return false;
    }
    if (this.#hasNotified) this.#notify("has converted the data of the earlier release; calls of machines go on");
    this.#hasNotified = false;
    this.#noticeAtMs = Infinity;
    return true;
  }

  /** Returns whether the machine is done. */
  #continue(data: Machine, hasRoom: () => boolean): boolean {
    const { rows } = this.#machines;
    const key = progressKeyOf(data.name);
    const done = Number(rows.get(key) ?? 0);
    const work = this.#work.get(data) ?? { steps: this.#stepsOf(data), passed: 0 };
    this.#work.set(data, work);
    for (; work.passed < done; work.passed++) work.steps.next();
    for (; hasRoom(); work.passed++) {
      const { value: step } = work.steps.next();
      if (step === undefined) {
        rows.set(key, undefined);
        return true;
      }
      step();
    }
    rows.set(key, String(work.passed));
    this.#report(data.name, work.passed);
    return false;
  }

  *#stepsOf(data: Machine): Generator<() => void, undefined> {
    const machines = this.#machines;
    const { rows, catalog } = machines;
    const [state, { last, byId } = { last: 0, byId: new Map() }] = data.roots;
    const timers = new Timers(rows, data.name);
    const builtIn = this.#conversionOf(data);
    if (builtIn === undefined) {
      timers.create(catalog, last, byId.size);
      for (const [id, timer] of byId) yield () => timers.write(id, timer);
      data.dropEarlierTimers();
      return undefined;
    }
    timers.create(catalog);
    const tables = this.#tablesOf(builtIn.code, data.version);
    const context: ConversionContext = {
      now: this.#clock.read(),
      setTimer: (timer) => timers.add(timer),
      notify: this.#notify,
    };
    // Only the conversion knows the types of its machine.
    for (const step of builtIn.conversion.steps({ version: data.version, state: state as never, timers: byId }))
      yield () => step(tables as never, context);
    machines.dropObjects(data, builtIn.code.version, timers.count);
    return undefined;
  }

  #conversionOf(data: Machine): { readonly code: MachineDefinition; readonly conversion: Conversion } | undefined {
    const builtIn = this.#machines.builtIn.get(data.name);
    if (builtIn?.conversion === undefined || data.version > builtIn.conversion.lastVersion) return undefined;
    return { code: builtIn.definition, conversion: builtIn.conversion };
  }

  #tablesOf(code: MachineDefinition, from: number): object {
    const { catalog } = this.#machines;
    const stored = tablesFor(catalog, code) ?? deploy(catalog, code, from, this.#notify);
    const access = { isOpen: true, mayWrite: true, reads: undefined };
    return Object.fromEntries(Array.from(stored, ([name, table]) => [name, new Table(access, table)]));
  }

  #report(machine: string, steps: number): void {
    const nowMs = this.#nowMs();
    if (this.#noticeAtMs === Infinity) this.#noticeAtMs = nowMs + noticeMs;
    if (nowMs < this.#noticeAtMs) return;
    this.#noticeAtMs = nowMs + noticeMs;
    this.#hasNotified = true;
    this.#notify(
      `converts the data of an earlier release, and has written ${steps} records of ${machine}; calls of machines, queues and workflows wait`,
    );
  }
}
