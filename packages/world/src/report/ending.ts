/**
 * Selects the messages of a run for a diagram: those that explain the violation, or the last ones. Faults, crashes and
 * restarts are shown between them.
 */
import { isChatter, type Note, type Trace, type TracedMessage } from "@synod/stage/internal";
import { concernOf, type Concern } from "./concern.ts";
import { watchMessages } from "./report.ts";
import type { Fault } from "../faults/fault.ts";
import type { Lived } from "../nodes/process.ts";
import type { RunOptions } from "../run/options.ts";
import type { Run } from "../run/run.ts";
import type { Violation } from "../base/violation.ts";

/** The largest number of messages that are remembered. */
const mostKept = 20_000;
/** The largest number of starts and ends of processes that are remembered. */
const mostLives = 4000;

interface Life {
  readonly at: number;
  readonly who: string;
  readonly what: Lived;
}

export class Ending {
  readonly #most: number;
  readonly #concern: Concern | undefined;
  /** Whether the run has stopped making progress. Then the messages before that matter. */
  readonly #isStandstill: boolean;
  #about: TracedMessage[] = [];
  #last: TracedMessage[] = [];
  #lives: Life[] = [];

  /**
   * @param most how many messages to keep
   * @param violation the violation that the run ends with, if it is known
   */
  constructor(most = 30, violation?: Violation) {
    this.#most = most;
    this.#isStandstill = violation?.checker === "progress";
    this.#concern = violation && !this.#isStandstill ? concernOf(violation) : undefined;
  }

  /** The slots that the violation names. */
  get slots(): readonly number[] {
    return this.#concern?.slots ?? [];
  }

  /** The options of a run that pass its events to this object. */
  get options(): Required<Pick<RunOptions, "sent" | "lived">> {
    return { ...watchMessages(this.take, this.slots), lived: this.lived };
  }

  readonly take = (message: TracedMessage): void => {
    this.#last.push(message);
    // The list is shortened only from time to time, because removing one element at a time would be slow.
    if (this.#last.length >= 2 * this.#most) this.#last = this.#last.slice(-this.#most);
    const isAbout = this.#isStandstill ? !isChatter(message) : this.#concern?.includes(message) === true;
    if (isAbout && this.#about.push(message) > mostKept) this.#about = this.#about.slice(-mostKept / 2);
  };

  readonly lived = (at: number, who: string, what: Lived): void => {
    // The first start of all processes is not shown.
    if (at > 0 && this.#lives.push({ at, who, what }) > mostLives) this.#lives = this.#lives.slice(-mostLives / 2);
  };

  /** Describes the selected messages. */
  get words(): string {
    if (this.#about.length === 0) return "the last messages";
    if (this.#isStandstill) return "the messages around the last start or end of a process, and the last ones";
    return `the messages ${this.#concern?.words ?? ""}`;
  }

  /** @param nameOf what the notes call a fault */
  trace(run: Run, nameOf = nameWithNodes): Trace {
    const { messages, left } = this.#shown();
    const since = messages[0]?.at ?? 0;
    const until = run.violation?.at ?? Infinity;
    const lanes = new Set(messages.flatMap(({ from, to }) => [nodeOf(from), nodeOf(to)]));
    const faults = run.schedule.flatMap((fault) => notesOf(fault, nameOf(fault)));
    const lives = notesOfLives(this.#lives.filter(({ who }) => lanes.has(nodeOf(who))));
    const notes = [...faults, ...lives].filter(({ at }) => at >= since && at <= until);
    return {
      protocol: run.protocol,
      scenario: `seed ${run.seed}`,
      messages,
      notes: [...notes, ...left].sort((one, other) => one.at - other.at),
      outcome: {
        summary: run.violation === undefined ? "no violation" : `${run.violation.checker}: ${run.violation.message}`,
        chosen: [],
        learned: {},
        answered: {},
      },
    };
  }

  /** The beginning and the end of the relevant messages, with a note about those that were left out in between. */
  #shown(): { readonly messages: readonly TracedMessage[]; readonly left: readonly Note[] } {
    if (this.#about.length === 0) return { messages: this.#last.slice(-this.#most), left: [] };
    const half = Math.floor(this.#most / 2);
    const about = this.#about.slice(this.#isStandstill ? this.#beforeLastLife(Math.floor(half / 2)) : 0);
    if (about.length <= this.#most) return { messages: about, left: [] };
    const head = about.slice(0, half);
    const tail = about.slice(half - this.#most);
    const at = tail[0]?.at ?? 0;
    return { messages: [...head, ...tail], left: [{ at, text: `${about.length - this.#most} messages are left out` }] };
  }

  /** The index of the message that comes this many messages before the last start or end of a process. */
  #beforeLastLife(count: number): number {
    const last = this.#lives.at(-1)?.at ?? 0;
    const after = this.#about.findIndex(({ at }) => at >= last);
    return Math.max(0, (after === -1 ? this.#about.length : after) - count);
  }
}

/** `2` of `acceptor 2`. */
function nodeOf(name: string): string {
  return name.split(" ")[1] ?? "";
}

/** Starts and ends at the same time share one line. */
function notesOfLives(lives: readonly Life[]): readonly Note[] {
  const lines = new Map<string, Life[]>();
  for (const life of lives) {
    const key = `${life.at} ${life.what}`;
    lines.set(key, [...(lines.get(key) ?? []), life]);
  }
  return [...lines.values()].flatMap((together) => {
    const [first] = together;
    if (first === undefined) return [];
    const verb = together.length === 1 ? first.what : first.what.slice(0, -1);
    return [{ at: first.at, text: `${together.map(({ who }) => who).join(", ")} ${verb}` }];
  });
}

function nameWithNodes({ name, nodes }: Fault): string {
  return nodes.length === 0 ? name : `${name} of ${nodes.join(" ")}`;
}

function notesOf({ at: drawn, trigger, began, microseconds, lasting }: Fault, what: string): readonly Note[] {
  if (trigger !== undefined && began === undefined) return [];
  const at = began ?? drawn;
  if (lasting === true) return [{ at, text: `${what} begins, and stays` }];
  if (microseconds === 0) return [{ at, text: what }];
  return [
    { at, text: `${what} begins` },
    { at: at + microseconds, text: `${what} ends` },
  ];
}
