/**
 * Judges executors by a model that runs the same calls on plain objects, in the order in which they were chosen. It takes the time
 * and the random numbers of each call from the run that was chosen. Answers, timers and the rows must equal its own.
 */
import { invocationKind } from "@synod/executor/internal";
import { DuplicateKey, IndexNotReady, QuotaExceeded, RowNotFound } from "@synod/machines/internal";
import { readCallName, readOutcome, readyQuery } from "@synod/machines/internal";
import type { CallName, MachineDefinition } from "@synod/machines/internal";
import { messageOf, utf8 } from "@synod/replica/internal";
import { readValue as readPlainData, writeExact as writePlainData } from "@synod/values/internal";
import { ByteReader, ByteWriter, crc32c } from "@synod/wire";
import type { Tally } from "../base/tally.ts";
import type { Report } from "../base/violation.ts";
import { sameValue } from "../check/values.ts";
import type { Aborts } from "./aborts.ts";
import type { AnsweredCall, ChosenBatch, Judge } from "./executions.ts";
import { withGlobals } from "./globals.ts";
import { LoadedMachines } from "./loaded.ts";
import { begun, commanded, queried, withoutTimer, type PlainMachines } from "./plain-machines.ts";
import { showCall, showDifference } from "./show.ts";
import type { CodeRun } from "./simulated-executor.ts";

/** An answer, or the message of an error. */
type Outcome = { readonly answer: unknown } | { readonly error: string };

/** Judges whether a command that leads from one state to another was rightly refused for the quota, or rightly taken. */
export type QuotaJudge = (before: PlainMachines, after: PlainMachines, isRefused: boolean) => void;

export class Model implements Judge {
  readonly #report: Report;
  readonly #reached: Tally;
  readonly #aborts: Pick<Aborts, "has">;
  readonly #quota: QuotaJudge | undefined;
  #machines: PlainMachines = new Map();
  /** The machines after each number of batches. */
  readonly #states: PlainMachines[] = [this.#machines];
  /** The time of the last command. */
  #now = 0;
  /** The timer that has just failed, as its machine and id. */
  #failedTimer = "";
  /** The outcomes that subscribers have got, by their ids. */
  readonly #known = new Map<number, Outcome>();

  constructor(report: Report, reached: Tally, aborts: Pick<Aborts, "has">, quota?: QuotaJudge) {
    this.#quota = quota;
    this.#report = report;
    this.#reached = reached;
    this.#aborts = aborts;
  }

  chosen({ runs, calls }: ChosenBatch): void {
    for (const run of runs) {
      const now = run.call?.now ?? this.#now;
      const draws = [...run.draws];
      if (now < this.#now) this.#report("timers", `the time of commands goes back by ${this.#now - now} ms`);
      this.#now = now;
      const next = (): number => draws.shift() ?? NaN;
      withGlobals({ now: next, random: next }, () =>
        this.#run(
          run,
          calls.find((call) => call.run === run),
        ),
      );
    }
    for (const { bytes, reply, run, invocation } of calls) {
      if (reply !== undefined && run === undefined && !this.#aborts.has(invocation))
        this.#report("model", `the command ${readCall(new ByteReader(bytes, 1)).shown} has an answer, but has not run`);
    }
    this.#states.push(this.#machines);
  }

  answered(state: number, { bytes, reply }: AnsweredCall): void {
    if (reply === undefined) return;
    const query = new ByteReader(bytes, 1);
    const answer = new ByteReader(reply);
    query.integer("known answer");
    const call = readCall(query);
    const id = answer.integer("id");
    const machines = this.#states[state] ?? new Map();
    if (call.name === readyQuery) return;
    const outcome = answer.remaining === 0 ? this.#known.get(id) : outcomeIn(answer);
    if (outcome !== undefined) this.#known.set(id, outcome);
    this.#requireVersion(machines, call);
    if (this.#waitsForIndex(machines, call, outcome)) return;
    this.#compare(
      `the query ${call.shown}`,
      outcome,
      outcomeOf(() => queried(machines, { ...call, now: Infinity })),
    );
  }

  holds(state: number, node: number, blocks: readonly Uint8Array[]): void {
    const expected = new Map(Array.from(this.#states[state] ?? [], ([name, { roots }]) => [name, roots]));
    const found = new LoadedMachines().add(blocks).load();
    this.#compare(`the rows of node ${node} after batch ${state}`, byName(found), byName(expected));
  }

  /** What a query gives after all chosen batches. */
  answerTo(machine: string, name: string): unknown {
    return this.#machines.has(machine)
      ? queried(this.#machines, { machine, name, input: undefined, now: Infinity })
      : undefined;
  }

  #run({ invocation, code, call }: CodeRun, asked: AnsweredCall | undefined): void {
    if (invocation === undefined) return this.#deadLetter(Object(call?.input), code?.name ?? "");
    if (invocation[0] === invocationKind.command) return asked && this.#command(asked);
    if (code === undefined) return this.#report("model", "a timer is of no known machine");
    if (invocation[0] === invocationKind.timer) return this.#timer(code.name, invocation[2]);
    this.#begin(code);
  }

  #begin(code: MachineDefinition): void {
    const present = this.#machines.get(code.name)?.code.version;
    if (present !== undefined && present >= code.version)
      this.#report(
        "versions",
        `version ${code.version} of ${code.name} begins, but version ${present} has begun before`,
      );
    this.#reached.count(present === undefined ? "machine-initial" : "machine-migrate");
    if (present !== undefined && code.version > present + 1) this.#reached.count("machine-versions-skipped");
    if (present !== undefined && (code.previous?.version ?? 0) > present)
      this.#reached.count("machine-migrations-chained");
    this.#machines = begun(this.#machines, code);
  }

  #command({ bytes, reply }: AnsweredCall): void {
    if (reply === undefined) return;
    const call = readCall(new ByteReader(bytes, 1));
    this.#reached.count("machine-command");
    this.#requireVersion(this.#machines, call);
    const before = this.#machines;
    if (this.#waitsForIndex(before, call, outcomeIn(new ByteReader(reply)))) return;
    const expected = outcomeOf(() => this.#change(before, call));
    const outcome = readOutcome(new ByteReader(reply));
    const isRefused = this.#quota !== undefined && "error" in outcome && outcome.error instanceof QuotaExceeded;
    this.#quota?.(before, this.#machines, isRefused);
    if (isRefused) this.#machines = before;
    else this.#compare(`the command ${call.shown}`, outcomeIn(new ByteReader(reply)), expected);
  }

  #timer(machine: string, id: number): void {
    const timer = this.#dueTimer(machine, id);
    if (timer === undefined) return;
    const call = { machine, name: timer.command, input: timer.input };
    const outcome = outcomeOf(() => this.#change(withoutTimer(this.#machines, machine, id), call));
    this.#failedTimer = "error" in outcome ? `${machine} ${id}` : "";
    this.#reached.count("machine-timer");
  }

  /** A timer becomes a dead letter of the queues. */
  #deadLetter(letter: { readonly machine: string; readonly id: string }, queues: string): void {
    const machine = letter.machine;
    const id = Number(letter.id);
    if (this.#dueTimer(machine, id) === undefined) return;
    if (
      this.#failedTimer !== `${machine} ${id}` &&
      !this.#aborts.has([invocationKind.timer, crc32c(utf8(machine)), id])
    )
      this.#report("timers", `timer ${id} of ${machine} becomes a dead letter, but has not failed`);
    this.#change(withoutTimer(this.#machines, machine, id), {
      machine: queues,
      name: "deadLetterTimer",
      input: letter,
    });
    this.#reached.count("machine-timers-dead");
  }

  #dueTimer(machine: string, id: number): { readonly command: string; readonly input: unknown } | undefined {
    const timer = this.#machines.get(machine)?.roots[1].byId.get(id);
    if (timer === undefined)
      this.#report("once", `timer ${id} of ${machine} runs, but has run before or was cancelled`);
    else if (this.#now < timer.at)
      this.#report("timers", `timer ${id} of ${machine} runs ${timer.at - this.#now} ms early`);
    return timer;
  }

  #change(
    before: PlainMachines,
    call: { readonly machine: string; readonly name: string; readonly input: unknown },
  ): unknown {
    const { machines, answer } = commanded(before, { ...call, now: this.#now });
    this.#machines = machines;
    return answer;
  }

  /** After a deploy, a call may fail until an index is filled. The subscribers show that this ends. */
  #waitsForIndex(machines: PlainMachines, { machine }: CallName, outcome: Outcome | undefined): boolean {
    const isDeployed = (machines.get(machine)?.code.version ?? 0) > 1;
    const waits = isDeployed && outcome !== undefined && "error" in outcome && outcome.error === "IndexNotReady";
    if (waits) this.#reached.count("indexes-awaited");
    return waits;
  }

  #requireVersion(machines: PlainMachines, { machine, name, version }: CallName): void {
    const present = machines.get(machine)?.code.version ?? 0;
    if (present < version)
      this.#report("model", `version ${present} of ${machine} runs a call of ${name} from version ${version}`);
  }

  /** The bytes also show the order of keys, and which objects are shared. */
  #compare(what: string, found: unknown, expected: unknown): void {
    if (sameValue(bytesOf(found), bytesOf(expected))) return;
    const difference =
      showDifference("it", found, expected) ?? "the order of keys differs, or which objects are shared";
    this.#report("model", `${what}: ${difference}`);
  }
}

function byName<Data>(machines: ReadonlyMap<string, Data>): ReadonlyMap<string, Data> {
  return new Map([...machines].toSorted(([one], [other]) => (one < other ? -1 : 1)));
}

function readCall(reader: ByteReader): CallName & { readonly input: unknown; readonly shown: string } {
  const name = readCallName(reader);
  const input = readPlainData(reader);
  return { ...name, input, shown: showCall(name.name, input) };
}

function outcomeIn(reply: ByteReader): Outcome {
  const outcome = readOutcome(reply);
  return "error" in outcome ? { error: textOf(outcome.error) } : outcome;
}

function outcomeOf(call: () => unknown): Outcome {
  try {
    return { answer: call() };
  } catch (failure) {
    return { error: textOf(failure) };
  }
}

/** The model does not know the words of tables. */
function textOf(error: unknown): string {
  const isOfTable = error instanceof DuplicateKey || error instanceof RowNotFound || error instanceof IndexNotReady;
  return isOfTable ? error.name : messageOf(error);
}

function bytesOf(value: unknown): Uint8Array {
  const bytes = new ByteWriter();
  writePlainData(bytes, value);
  return bytes.view();
}
