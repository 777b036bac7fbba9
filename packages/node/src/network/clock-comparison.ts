/**
 * Compares the clock of this node with those of the others, and sets the node's time to the majority's. So a node whose clock is
 * wrong has the right time even while it still leads.
 *
 * Each second it asks for the other clocks. It keeps each clock as its offset from `steadyMs`, so that an answer stays valid when the
 * own clock jumps (Cristian, *Probabilistic clock synchronization* 1989).
 */
import { steadyMs, type NodeClock } from "@synod/actors/internal";

/** Clocks agree if they differ by at most this. */
const toleranceMs = 1000;
/** If no majority agrees and no node has a time yet, the earliest clock decides, unless the clocks differ by more than this. */
const maxSpreadMs = 60_000;
/** Clocks that jump together differ until the next answers have come. So a finding counts only after this many looks. */
const confirmingLooks = 2;
const maxTimeMs = 2 ** 48;

export interface ClockComparisonOptions {
  readonly node: number;
  readonly clock: NodeClock;
  readonly members: () => readonly number[];
  readonly say: (node: number, said: Readonly<Record<string, unknown>>) => void;
  readonly notice: (message: string) => void;
}

/** What an operator should know about the clock of a node. */
export interface ClockReport {
  /** Present if it is far from the majority's time; below 0 if it is behind. */
  readonly clockAheadMs?: number;
  /** Present while the clocks differ so much that the node cannot tell the time. */
  readonly lacksTime?: true;
}

interface Answer {
  /** The other clock was read somewhere between question and answer, so its offset is between these two. */
  readonly lowMs: number;
  readonly highMs: number;
  /** How far the time of that node is from its clock; undefined if it lacks the time. */
  readonly correctionMs: number | undefined;
}

export class ClockComparison {
  readonly #options: ClockComparisonOptions;
  /** By connected node; `asked` until its first answer, and `silent` if it does not compare clocks. */
  readonly #others = new Map<number, Answer | "asked" | "silent">();
  #isUndecided = false;
  #finding: "right" | "wrong" | "undecided" = "right";
  #differingLooks = 0;

  constructor(options: ClockComparisonOptions) {
    this.#options = options;
    // The time outlasts a restart of the threads.
    if (options.clock.offsetMs === undefined) options.clock.forgetTime();
  }

  /** Whether the clock of this node has been far from the majority's for some time. */
  get isWrong(): boolean {
    return this.#finding === "wrong";
  }

  isRightAt(node: number): boolean {
    return (this.#errorMsOf(node) ?? Infinity) <= toleranceMs;
  }

  isWrongAt(node: number): boolean {
    return (this.#errorMsOf(node) ?? 0) > toleranceMs;
  }

  get report(): ClockReport {
    if (this.#finding === "undecided") return { lacksTime: true };
    return this.isWrong ? { clockAheadMs: this.#aheadMs } : {};
  }

  /** The question must be the first text on a connection, so that the answer comes before an election can end. */
  opened(node: number): void {
    this.forget(node);
    this.#ask(node);
  }

  /** Takes each text of another node. */
  hear(node: number, { askedAtMs, clock }: Readonly<Record<string, unknown>>): void {
    const isFirst = !this.#others.has(node);
    if (isFirst) this.#others.set(node, askedAtMs === undefined ? "silent" : "asked");
    const answer = readAnswer(clock);
    if (answer !== undefined) this.#others.set(node, answer);
    if (isFirst || answer !== undefined) this.decide();
    if (typeof askedAtMs !== "number") return;
    const { clock: own, say } = this.#options;
    say(node, { clock: { askedAtMs, clockMs: Date.now(), timeMs: own.lacksTime() ? undefined : own.wallClock() } });
  }

  forget(node: number): void {
    this.#others.delete(node);
  }

  /** Called once a second. */
  look(hasLeader: boolean): void {
    this.decide(hasLeader);
    for (const node of this.#others.keys()) this.#ask(node);
    const finding = this.#isUndecided ? "undecided" : Math.abs(this.#aheadMs) > toleranceMs ? "wrong" : "right";
    this.#differingLooks = finding === this.#finding ? 0 : this.#differingLooks + 1;
    if (this.#differingLooks < confirmingLooks) return;
    this.#differingLooks = 0;
    this.#finding = finding;
    this.#options.notice(showClockReport(this.#options.node, this.report));
  }

  /** Sets the time of the node. @param hasLeader with the setting `quorums`, a leader may need fewer nodes than a majority */
  decide(hasLeader = false): void {
    const { node, clock, members } = this.#options;
    const nodes = new Set([node, ...members(), ...this.#others.keys()]);
    if (nodes.size === 1) {
      this.#isUndecided = false;
      return clock.followOwnClock();
    }
    const majority = Math.floor(nodes.size / 2) + 1;
    const others = [...this.#others.values()];
    const answers = others.filter((each) => typeof each === "object");
    if (answers.length + 1 >= majority) return this.#follow(answers, majority);
    // Too few clocks are known to overrule a time that it has.
    if (clock.offsetMs !== undefined || this.#isUndecided) return;
    if (hasLeader || others.filter((each) => each !== "asked").length + 1 >= majority) clock.followOwnClock();
  }

  #follow(answers: readonly Answer[], majority: number): void {
    const { clock } = this.#options;
    const ownMs = Date.now() - steadyMs();
    const presentMs = clock.lacksTime() ? undefined : (clock.offsetMs ?? ownMs);
    // A slow answer must not move the time.
    const offsetOf = ({ lowMs, highMs }: Answer): number => clamp(presentMs ?? ownMs, lowMs, highMs);
    const offsets = [ownMs, ...answers.map(offsetOf)].sort((one, other) => one - other);
    // If a majority of the clocks is right, the true time is between these two. With all clocks of an odd number, both are the median.
    const lowMs = Math.min(...offsets.slice(-majority));
    const highMs = Math.max(...offsets.slice(0, majority));
    const othersMs = answers.flatMap((each) =>
      each.correctionMs === undefined ? [] : offsetOf(each) + each.correctionMs,
    );
    // A node that has just started may have taken itself for the only member, so a time that was compared comes first.
    const knownMs = clock.offsetMs ?? othersMs[0] ?? presentMs ?? (highMs - lowMs <= maxSpreadMs ? lowMs : undefined);
    this.#isUndecided = knownMs === undefined;
    if (knownMs === undefined) return;
    const agrees = ownMs - lowMs <= toleranceMs && highMs - ownMs <= toleranceMs;
    const offsetMs = agrees ? ownMs : clamp(knownMs, lowMs, highMs);
    // Rounding must not move the time to and fro.
    if (Math.abs(offsetMs - (clock.offsetMs ?? Infinity)) >= 2) clock.runAt(offsetMs);
  }

  #ask(node: number): void {
    this.#options.say(node, { askedAtMs: steadyMs() });
  }

  /** How far the clock of another node is from its time, if it has said so. */
  #errorMsOf(node: number): number | undefined {
    const answer = this.#others.get(node);
    return typeof answer === "object" && answer.correctionMs !== undefined ? Math.abs(answer.correctionMs) : undefined;
  }

  get #aheadMs(): number {
    const { offsetMs } = this.#options.clock;
    return offsetMs === undefined ? 0 : Math.round(Date.now() - steadyMs() - offsetMs);
  }
}

function showClockReport(node: number, { clockAheadMs, lacksTime }: ClockReport): string {
  if (lacksTime === true)
    return `node ${node} cannot tell the time, because no majority of the clocks agrees: ttlMs, machines, queues and workflows wait until you set the clocks, or start the missing nodes`;
  if (clockAheadMs === undefined) return `the clock of node ${node} agrees with the cluster's time again`;
  const by = `${Math.round(Math.abs(clockAheadMs) / 1000)} s ${clockAheadMs > 0 ? "ahead of" : "behind"}`;
  return `the clock of node ${node} is ${by} the cluster's time, so the node does not use it, and lets others lead: set that clock`;
}

function readAnswer(said: unknown): Answer | undefined {
  const { askedAtMs, clockMs, timeMs }: Readonly<Record<string, unknown>> = Object(said);
  const nowMs = steadyMs();
  if (!isTime(askedAtMs) || askedAtMs > nowMs || !isTime(clockMs)) return undefined;
  const correctionMs = isTime(timeMs) ? timeMs - clockMs : undefined;
  return { lowMs: clockMs - nowMs, highMs: clockMs - askedAtMs, correctionMs };
}

function isTime(value: unknown): value is number {
  return typeof value === "number" && value >= 0 && value < maxTimeMs;
}

function clamp(value: number, low: number, high: number): number {
  return Math.min(Math.max(value, low), high);
}
