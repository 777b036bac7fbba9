/**
 * How a learner that is behind gets missing values: from the log of its own node's acceptor, then from the other
 * acceptors in turn and, when their logs no longer go back so far, from the snapshot of a learner.
 */
import { addressOf, nodeOf, type Address } from "../address.ts";
import type { Timing } from "../limits.ts";
import type { Envelope, RoleStatus } from "../output.ts";
import { isLargePage } from "./acceptor-log.ts";
import { FetchedSnapshot, type FetchOutput } from "./fetched-snapshot.ts";
import type { CatchUp, Chosen, FetchSnapshot, Slot, SnapshotPart } from "../log-messages.ts";

/** The parts of the configuration that this class needs. */
export interface Sources {
  /** The nodes that have an acceptor with a log and a learner with snapshots. */
  readonly nodes: readonly number[];
  readonly timing: Timing;
  /** The role that has the log; by default the acceptor. */
  readonly keeper?: "acceptor" | "learner";
}

/** The part of an output that this class fills. */
interface Output extends FetchOutput {
  readonly send: { push(envelope: Envelope<CatchUp | FetchSnapshot>): unknown };
}

/** The first part of a snapshot, or a large page of a log, may take up to this many election times on a slow network. */
export const mostPatience = 16;
/** The first part may take this many if parts arrive, but too late. The parts of each abandoned fetch delay the next one. */
const latePatience = 256;
/** The node that helped last may take this many election times for its next answer, before a snapshot of another is fetched. */
const helperPatience = 8;

/** A node whose log or snapshot has brought the learner to `slot`, at the tick `at`. */
interface Helper {
  readonly node: number;
  readonly slot: Slot;
  readonly at: number;
}

export class CatchingUp {
  readonly #sources: Sources;
  readonly #node: number;
  /** The node whose acceptor will be asked next. */
  #source: number;
  #lastDelivered: Slot = 0;
  #stuckTicks = 0;
  #ticks = 0;
  /** The time of the unanswered question to each node's acceptor, by node. */
  readonly #askedAt = new Map<number, number>();
  /**
   * How long the last answer of another node took; twice that after a large one. For that time, no further node is asked,
   * because all would send the same values.
   */
  #answerTicks = 0;
  /**
   * How long the first part of a snapshot may take. This grows each time that a snapshot has not arrived completely.
   */
  #patienceTicks: number;
  /** Whether any part has arrived since a fetch was last abandoned. */
  #hasHeardPart = false;
  /** After a start, the log of this node's acceptor may contain values that no message has mentioned yet. */
  #starting = true;
  #fetch: FetchedSnapshot | undefined;
  #helper: Helper | undefined;
  /** Set if the fetched snapshot replaces a wrong state. Then it helps if it is of a later slot than this one. */
  #replacesAfter: Slot | undefined;

  constructor(sources: Sources, node: number) {
    this.#sources = sources;
    this.#node = node;
    this.#source = node;
    this.#patienceTicks = sources.timing.electionTicks;
  }

  status(): RoleStatus {
    return { fetchedBytes: this.#fetch?.offset ?? 0 };
  }

  /** The fetched snapshot was installed or refused. */
  finished(): void {
    this.#fetch = undefined;
    this.#replacesAfter = undefined;
  }

  /** Fetches a snapshot although the logs have all values, unless one is being fetched. */
  fetchReplacement(node: number, after: Slot, out: Output): void {
    if (this.#fetch !== undefined) return;
    this.#replacesAfter = after;
    this.#fetch = new FetchedSnapshot(this.#sources.timing, addressOf("learner", node));
    this.#fetch.begin(out);
  }

  /** Whether values are missing, so that ticks matter. */
  isBehind(delivered: Slot, known: Slot): boolean {
    return this.#starting || known > delivered || this.#fetch !== undefined;
  }

  /** Passes ticks while nothing is missing. */
  pass(ticks: number, delivered: Slot): void {
    this.#ticks += ticks;
    this.#lacksNothing(delivered);
  }

  tick(delivered: Slot, known: Slot, out: Output): void {
    // The time of the install does not count, because no other node is late meanwhile.
    if (this.#fetch?.isComplete === true) return;
    this.#ticks += 1;
    if (this.#fetch !== undefined) return this.#await(this.#fetch, out);
    if (!this.isBehind(delivered, known)) return this.#lacksNothing(delivered);
    if (delivered > this.#lastDelivered) return this.#advances(delivered);
    this.#stuckTicks += 1;
    if (this.#stuckTicks < Math.max(this.#sources.timing.catchUpTicks, this.#answerTicks)) return;
    this.#stuckTicks = 0;
    this.#ask(delivered, out);
    // The node did not answer or has no snapshot, so the next question goes to another one.
    this.#rotate();
  }

  /** An acceptor answered. `moved` is true if the learner has made progress with the answer. */
  answered(from: Address, page: Chosen, delivered: Slot, moved: boolean, out: Output): void {
    const node = nodeOf(from);
    if (node === this.#node) this.#starting = false;
    else this.#measure(node, page);
    if (moved) {
      if (node !== this.#node) this.#helper = { node, slot: delivered, at: this.#ticks };
      this.#source = node;
      this.#ask(delivered, out);
    } else if (page.trimmedThrough > delivered && this.#mayFetchFrom(node, delivered)) {
      this.#fetch = new FetchedSnapshot(this.#sources.timing, addressOf("learner", node));
      this.#fetch.begin(out);
    }
  }

  /** Delivers a part of the snapshot that is being fetched, and the later parts that have waited for it. */
  part(from: Address, part: SnapshotPart, delivered: Slot, out: Output): void {
    this.#hasHeardPart = true;
    if (from !== this.#fetch?.learner) return;
    if (!this.#fetch.take(part, this.#replacesAfter ?? delivered, out)) return this.finished();
    if (!this.#fetch.isComplete) return;
    this.#patienceTicks = this.#sources.timing.electionTicks;
    this.#helper = { node: nodeOf(from), slot: part.slot, at: this.#ticks };
  }

  /**
   * Nodes trim their logs at different slots. The node that helped last probably has the next values, so a snapshot of
   * another node, which costs a copy of the state, waits for its answer.
   */
  #mayFetchFrom(node: number, delivered: Slot): boolean {
    if (node === this.#node || this.#fetch !== undefined) return false;
    const helper = this.#helper;
    if (helper === undefined || helper.node === node || helper.slot > delivered) return true;
    return this.#ticks - helper.at >= helperPatience * this.#sources.timing.electionTicks;
  }

  /** The next question goes to the acceptor of this node. */
  #lacksNothing(delivered: Slot): void {
    this.#advances(delivered);
    this.#source = this.#node;
    const { electionTicks } = this.#sources.timing;
    this.#answerTicks = Math.min(this.#answerTicks, electionTicks);
    this.#patienceTicks = Math.min(this.#patienceTicks, mostPatience * electionTicks);
  }

  #advances(delivered: Slot): void {
    this.#lastDelivered = delivered;
    this.#stuckTicks = 0;
  }

  #await(fetch: FetchedSnapshot, out: Output): void {
    if (fetch.tick(this.#patienceTicks, out)) return;
    const maxTicks = (this.#hasHeardPart ? latePatience : mostPatience) * this.#sources.timing.electionTicks;
    this.#patienceTicks = Math.max(this.#patienceTicks, Math.min(2 * this.#patienceTicks, maxTicks));
    this.#hasHeardPart = false;
    this.finished();
  }

  #measure(node: number, page: Chosen): void {
    const ticks = this.#ticks - (this.#askedAt.get(node) ?? this.#ticks);
    this.#askedAt.delete(node);
    const { electionTicks } = this.#sources.timing;
    // The copy of a large page looks like a quick answer to the next question. So the time falls only slowly, or more copies would follow.
    this.#answerTicks = isLargePage(page)
      ? Math.min(Math.max(2 * ticks, 0.9 * this.#answerTicks), mostPatience * electionTicks)
      : Math.min(ticks, electionTicks);
  }

  #ask(delivered: Slot, out: Output): void {
    const { keeper = "acceptor" } = this.#sources;
    if (!this.#askedAt.has(this.#source)) this.#askedAt.set(this.#source, this.#ticks);
    out.send.push({ to: addressOf(keeper, this.#source), message: { kind: "CatchUp", from: delivered + 1 } });
  }

  #rotate(): void {
    const { nodes } = this.#sources;
    this.#source = nodes[(nodes.indexOf(this.#source) + 1) % nodes.length] ?? this.#node;
  }
}
