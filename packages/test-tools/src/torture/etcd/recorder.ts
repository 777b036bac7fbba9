/** Writes the history to a file, counts its entries, and passes them to the judge. */
import { closeSync, openSync, writeSync } from "node:fs";
import { microseconds } from "../journal.ts";
import { show, type Entry, type Request, type Result } from "./history.ts";
import { Judge } from "./judge/judge.ts";

export interface EtcdTally {
  /** The calls that the store has answered or refused, by their kind. */
  readonly answered: Record<string, number>;
  /** The other calls, and watches that have ended, by their error. */
  readonly errors: Record<string, number>;
  /** The calls among these whose outcome is unknown. */
  unknown: number;
  revisions: number;
  /** The changes that watches have received. */
  events: number;
  /** Answers about revisions that were too old to be judged. */
  undecided: number;
}

export function newEtcdTally(): EtcdTally {
  return { answered: {}, errors: {}, unknown: 0, revisions: 0, events: 0, undecided: 0 };
}

export function count(counts: Record<string, number>, name: string): void {
  counts[name] = (counts[name] ?? 0) + 1;
}

export class Recorder implements Disposable {
  readonly tally: EtcdTally;
  readonly #file: number;
  readonly #judge: Judge;
  readonly #underWay = new Set<{ readonly began: number }>();
  #revision: number;

  /** @param revision one in which none of the judged keys exists */
  constructor(path: string, revision: number, tally: EtcdTally) {
    this.#file = openSync(path, "w");
    this.#judge = new Judge(revision);
    this.#revision = revision;
    this.tally = tally;
  }

  /** The last revision that the watch of all keys has reported. */
  get revision(): number {
    return this.#revision;
  }

  /** Records a call from its beginning to its end. Rejects with a Violation. */
  async call(who: string, request: Request, perform: () => Promise<Result>): Promise<Result> {
    const call = { began: microseconds() };
    this.#underWay.add(call);
    const result = await perform();
    this.#underWay.delete(call);
    this.add({ kind: "call", who, began: call.began, ended: microseconds(), request, result });
    return result;
  }

  /** @throws Violation */
  add(entry: Entry): void {
    writeSync(this.#file, `${show(entry)}\n`);
    if (entry.kind === "revision") this.#revision = entry.revision;
    this.#count(entry);
    this.#judge.add(entry);
  }

  /** Judges the history up to the oldest call that is under way, or all of it at the end. @throws Violation */
  check(isEnd = false): void {
    const [oldest] = this.#underWay;
    this.#judge.check(isEnd ? Infinity : (oldest?.began ?? microseconds()));
    this.tally.undecided = this.#judge.undecided;
  }

  [Symbol.dispose](): void {
    closeSync(this.#file);
  }

  #count(entry: Entry): void {
    const { tally } = this;
    if (entry.kind === "revision") tally.revisions += 1;
    else if (entry.kind === "delivery") tally.events += entry.changes.length;
    else if (entry.kind === "cancellation") count(tally.errors, "watch: compacted");
    else if ("error" in entry.result) count(tally.errors, entry.result.error);
    else count(tally.answered, entry.request.kind === "operation" ? entry.request.operation.kind : entry.request.kind);
    if (entry.kind === "call" && entry.result.kind === "unknown") tally.unknown += 1;
  }
}
