/**
 * Finds out which runs of users' code the log has chosen, and in which order. A state of the machines has the number of the batches
 * that lead to it. It checks that an epoch has one executor, and that no answer leaves before its state is chosen.
 */
import { commandInvocation, endOfList, readReply, type Item, type Invocation } from "@synod/executor/internal";
import { readCount, ReplyReader } from "@synod/replica/internal";
import { ByteReader, crc32c } from "@synod/wire";
import type { Tally } from "../base/tally.ts";
import type { Report } from "../base/violation.ts";
import { ChosenBatches } from "../check/batches.ts";
import { readEntries } from "../check/entries.ts";
import type { ExecutedRequest } from "../check/sessions.ts";
import { sameValue } from "../check/values.ts";
import { dropsBase, itemsOf, LoadedMachines, type MachineValues } from "./loaded.ts";
import type { CodeRun, TakenTurn } from "./simulated-executor.ts";

/** A command or query of a client. */
export interface AnsweredCall {
  readonly bytes: Uint8Array;
  /** Undefined if it was refused. */
  readonly reply: Uint8Array | undefined;
}

export interface ChosenBatch {
  readonly slot: number;
  readonly items: readonly Item[];
  readonly runs: readonly CodeRun[];
  /** The state in the latest base of a machine after this batch. */
  readonly baseOf: (machine: string) => object | undefined;
  /** The commands of clients, and the run of each. One that was refused or aborted may have none. */
  readonly calls: readonly (AnsweredCall & { readonly invocation: Invocation; readonly run: CodeRun | undefined })[];
}

export interface Judge {
  /** Gets each batch once, in the order of the log. `Executions.machines` do not have it yet. */
  chosen(batch: ChosenBatch): void;
  /** An answer from a chosen state leaves its node. */
  answered?(state: number, query: AnsweredCall): void;
  /** The rows of a node should have this state. */
  holds?(state: number, node: number, blocks: readonly Uint8Array[]): void;
}

/** A state that may not be chosen yet. */
interface Seen {
  number: number | undefined;
}

export class Executions {
  readonly #loaded = new LoadedMachines();
  /** The machines after all chosen batches. */
  readonly machines: ReadonlyMap<string, MachineValues> = this.#loaded.roots;
  readonly #judge: Judge;
  readonly #report: Report;
  readonly #reached: Tally;
  readonly #batches: ChosenBatches;
  /** For each epoch, its executor, its batches that are not chosen yet, and the state after the last one. */
  readonly #epochs = new Map<number, { readonly executor: object; waiting: (TakenTurn & Seen)[]; last?: Seen }>();
  /** The slot of each chosen batch. */
  readonly #slots: number[] = [];
  readonly #rebasedSlots = new Set<number>();
  /** The queries of each read, by client and sequence. */
  readonly #reads = new Map<string, readonly Uint8Array[]>();
  readonly #answers = new WeakMap<Uint8Array, Seen>();
  /** The states that have given a reply to a call, by the checksums of both. */
  readonly #states = new Map<string, Set<number>>();

  constructor(judge: Judge, report: Report, reached: Tally) {
    this.#judge = judge;
    this.#report = report;
    this.#reached = reached;
    this.#batches = new ChosenBatches(reached);
  }

  readonly statesOf = (call: Uint8Array, reply: Uint8Array): readonly number[] => [
    ...(this.#states.get(keyOf(call, reply)) ?? []),
  ];

  /** An executor has taken a turn, while its replica had applied a slot. */
  took(executor: object, slot: number, taken: TakenTurn): void {
    const { turn, result } = taken;
    const epoch = this.#epochs.get(turn.epoch) ?? { executor, waiting: [] };
    if (turn.epoch > 0) this.#epochs.set(turn.epoch, epoch);
    if (epoch.executor !== executor) this.#report("executors", `two executors are in charge in epoch ${turn.epoch}`);
    if (result.batch.length > 0) epoch.waiting.push((epoch.last = { ...taken, number: undefined }));
    for (const { client, query } of turn.reads) {
      const reader = new ByteReader(query);
      const name = `${client} ${reader.integer("sequence")}`;
      this.#reads.set(
        name,
        Array.from({ length: readCount(reader).count }, () => reader.bytes("query")),
      );
    }
    for (const { reply } of result.answers) this.#answers.set(reply, epoch.last ?? { number: this.#stateAt(slot) });
    if (turn.epoch === 0 && result.answers.length > 0) this.#reached.count("machine-reads-stale");
  }

  /** Takes the next chosen command that was due. Returns the requests that take effect with it. */
  readonly chosen = (slot: number, command: Uint8Array): readonly ExecutedRequest[] => {
    const bytes = this.#batches.take(command);
    // An empty batch is the dispatcher's own.
    if (bytes === undefined || sameValue(bytes, endOfList)) return [];
    const taken = this.#epochs.get(this.#batches.epoch)?.waiting.shift();
    if (taken === undefined || !sameValue(taken.result.batch, bytes)) {
      this.#report("executors", `slot ${slot} completes a batch that is not the next one of the executor in charge`);
      return [];
    }
    const number = (taken.number = this.#slots.push(slot));
    const items = itemsOf([bytes]);
    const requests = requestsOf(taken, items);
    const calls = requests.flatMap(({ session, sequence, commands, replies }) =>
      commands.map((call, index) => {
        const invocation = commandInvocation(session, sequence, index);
        return {
          bytes: call,
          reply: replies[index],
          invocation,
          run: taken.runs.find((run) => String(run.invocation) === String(invocation)),
        };
      }),
    );
    for (const call of calls) this.#gave(number, call);
    const blocks = items.filter(({ kind }) => kind === "rows").map(({ body }) => body);
    if (blocks.some(dropsBase)) this.#rebasedSlots.add(slot);
    this.#loaded.add(blocks);
    this.#judge.chosen({ slot, items, runs: taken.runs, calls, baseOf: (machine) => this.#loaded.baseOf(machine) });
    this.#loaded.load();
    return requests;
  };

  /** A dispatcher sends a reply. */
  responds(node: number, client: number, reply: Uint8Array): void {
    const seen = this.#answers.get(reply);
    const reader = new ReplyReader();
    const read = reader.read(reply);
    if (seen === undefined || read.kind !== "read") return;
    const { number } = seen;
    if (number === undefined)
      return this.#report(
        "executors",
        `node ${node} answers a query from writes that have not taken effect in the chosen log`,
      );
    const replies = repliesOf(reader);
    for (const [index, bytes] of (this.#reads.get(`${client} ${read.sequence}`) ?? []).entries()) {
      this.#gave(number, { bytes, reply: replies[index] });
      this.#judge.answered?.(number, { bytes, reply: replies[index] });
    }
  }

  hasNewBase(slot: number): boolean {
    return this.#rebasedSlots.has(slot);
  }

  /** The rows of a node that has applied a slot. */
  holds(node: number, slot: number, blocks: readonly Uint8Array[]): void {
    this.#judge.holds?.(this.#stateAt(slot), node, blocks);
  }

  finish(): void {
    const lost = [...this.#epochs.values()].reduce((sum, { waiting }) => sum + waiting.length, 0);
    if (lost > 0) this.#reached.count("batches-undone", lost);
    if (this.#rebasedSlots.size > 0) this.#reached.count("bases-rewritten", this.#rebasedSlots.size);
  }

  #stateAt(slot: number): number {
    return this.#slots.findLastIndex((each) => each <= slot) + 1;
  }

  #gave(state: number, { bytes, reply }: AnsweredCall): void {
    if (reply === undefined) return this.#reached.count("machine-calls-refused");
    const key = keyOf(bytes, reply);
    this.#states.set(key, (this.#states.get(key) ?? new Set<number>()).add(state));
  }
}

/** The requests that a turn has taken, with the replies that its batch has for them. */
function requestsOf({ turn, result }: TakenTurn, items: readonly Item[]): readonly ExecutedRequest[] {
  const replies = items.filter(({ kind }) => kind === "reply").map(({ body }) => readReply(body).reply);
  return turn.requests.slice(0, result.requests).flatMap((bytes, index) => {
    const [request] = readEntries(bytes);
    const reader = new ReplyReader();
    reader.read(replies[index] ?? new Uint8Array(0));
    return request?.kind === "request" ? { ...request, replies: repliesOf(reader) } : [];
  });
}

function repliesOf(reader: ReplyReader): readonly (Uint8Array | undefined)[] {
  const replies: (Uint8Array | undefined)[] = [];
  reader.visit({
    reply: (index, reply) => void (replies[index] = reply.raw(reply.remaining, "reply")),
    refused: (index) => void (replies[index] = undefined),
  });
  return replies;
}

function keyOf(call: Uint8Array, reply: Uint8Array): string {
  return `${crc32c(call)} ${crc32c(reply)}`;
}
