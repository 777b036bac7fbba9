/**
 * One machine as replicas kept it in memory: a base, and the writes since. Its items:
 *
 *     base      all data of a machine, which replace what it had: its roots, as a `ValueWriter` writes them
 *     writes    write sets of `Change.write`
 *     rebase    no body: the next base will contain the writes up to here
 *     piece     a part of that base
 *     rebased   no body: it is complete
 */
import { ByteWriter } from "@synod/wire";
import { Blocks } from "./blocks.ts";
import { beginItem, readSummary, writeSummary, type Item, type ItemKind, type Summary } from "@synod/executor/internal";

interface Data {
  readonly base: Blocks;
  readonly writes: Blocks;
}

export class Journal {
  readonly #name: string;
  summary: Summary = { version: 0, sizeBytes: 0, timers: 0 };
  #data: Data;
  /** The base that the executor is writing, and the writes that it does not contain. */
  #next: Data | undefined;

  constructor(name: string, base: Uint8Array) {
    this.#name = name;
    this.#data = { base: new Blocks().append(base), writes: new Blocks() };
  }

  /** @throws DecodeError */
  apply({ kind, body }: Item): void {
    switch (kind) {
      case "writes":
        return void (this.#next ?? this.#data).writes.append(body);
      case "summary":
        return void (this.summary = readSummary(body));
      case "rebase":
        this.abandonRebase();
        return void (this.#next = { base: new Blocks(), writes: new Blocks() });
      case "piece":
        return void this.#next?.base.append(body);
      case "rebased":
        this.#data = this.#next ?? this.#data;
        this.#next = undefined;
        return;
      default:
        return;
    }
  }

  abandonRebase(): void {
    for (const part of this.#next?.writes.parts ?? []) this.#data.writes.append(part);
    this.#next = undefined;
  }

  /** Without the base that is being written. */
  get contents(): Readonly<Record<"base" | "writes", readonly Uint8Array[]>> {
    const { base, writes } = this.#data;
    const all = [...writes.parts, ...(this.#next?.writes.parts ?? [])];
    return { base: base.parts, writes: all.filter(({ length }) => length > 0) };
  }

  /** The items that give this journal. Later changes do not affect them. */
  get items(): readonly Uint8Array[] {
    const item = (kind: ItemKind, body = new Blocks()): readonly Uint8Array[] => {
      const start = new ByteWriter(128);
      beginItem(start, kind, this.#name, body.sizeBytes);
      return [start.view(), ...body.parts];
    };
    const { base, writes } = this.#data;
    const next = this.#next;
    const summary = new ByteWriter(128);
    writeSummary(summary, this.#name, this.summary);
    const ofNext = next === undefined ? [] : [item("rebase"), item("piece", next.base), item("writes", next.writes)];
    return [item("base", base), item("writes", writes), ...ofNext, [summary.view()]].flat();
  }
}
