/**
 * The state of the page: one play, or two that are compared, and the current time. Everything on the page follows from
 * it.
 */
import type { Exhibit } from "@synod/museum";
import type { ScriptedRun } from "@synod/museum/internal/pictures";
import { film, newsIn, quorumsAt, tell, type Film, type Linked, type Play, type Quorums } from "@synod/stage/internal";
import { computed, signal, type ReadonlySignal, type Signal } from "@preact/signals";

/** A play on the page. */
export interface Board {
  readonly play: Signal<Play>;
  readonly shown: ReadonlySignal<Film>;
  readonly told: ReadonlySignal<ReturnType<typeof tell>>;
  /** The quorums at the current time. */
  readonly quorums: ReadonlySignal<Quorums | undefined>;
  /** The indexes of the messages that contain something new. */
  readonly news: ReadonlySignal<ReadonlySet<number>>;
  /** The times at which messages leave or something happens to a role, and the time when all messages have arrived. */
  readonly steps: ReadonlySignal<readonly number[]>;
  /** A recorded run, which cannot be changed; undefined for a play. */
  readonly recorded: ReadonlySignal<Recording | undefined>;
}

/** The script of an exhibit, or the steps of an exploration. */
export interface Recording extends Partial<ScriptedRun> {
  readonly link: string;
  readonly film: Film;
  /** The known bug that its roles have. */
  readonly exhibit: Exhibit | undefined;
}

/** The last recorded run. It is shown as long as its play is on a board. */
export const recording = signal<Recording | undefined>(undefined);

export function newBoard(first: Play): Board {
  const play = signal(first);
  const recorded = computed(() => (recording.value?.film.play === play.value ? recording.value : undefined));
  const shown = computed(() => recorded.value?.film ?? film(play.value));
  return {
    ...{ play, shown, recorded },
    told: computed(() => tell(shown.value.messages, shown.value.play.protocol, shown.value)),
    news: computed(() => newsIn(shown.value.messages)),
    quorums: computed(() => quorumsAt(shown.value, unit.value)),
    steps: computed(() => shown.value.steps),
  };
}

export const board = newBoard({ protocol: "basic", scenario: "no-failure", moves: [], more: 0 });
/** The play that is shown for comparison. */
export const other = signal<Board | undefined>(undefined);

export const boards = computed(() => (other.value === undefined ? [board] : [board, other.value]));

export const { play, shown, told } = board;

/** The current part of a chapter; undefined if no chapter is open. */
export const place = signal<Linked["chapter"]>(undefined);

/** The current time in units. Between two units, messages are under way. */
export const time = signal(0);

/** The position within a unit at which time stops. Messages are visible on their paths there. */
export const atRest = 0.5;

/** The steps of all boards. */
export const steps = computed<readonly number[]>(() =>
  [...new Set(boards.value.flatMap((each) => each.steps.value))].sort((one, another) => one - another),
);
export const lastUnit = computed(() => steps.value.at(-1) ?? 0);
export const end = computed(() => lastUnit.value + atRest);
/** The current unit of time. The page shows the state at its end. */
export const unit = computed(() => Math.min(Math.floor(time.value), lastUnit.value));
/** The last step before the current time. */
export const step = computed(() => lastStep(steps.value));

export function lastStep(of: readonly number[]): number {
  return of.findLast((at) => at <= time.value) ?? 0;
}

export function seek(to: number): void {
  time.value = Math.min(Math.max(0, to), end.value);
}

/** The indexes of the messages that are under way in a unit of time. */
export function messagesUnderWay({ messages }: Film, at: number): readonly number[] {
  return messages.flatMap((message, index) => (message.at <= at && landsAt(message) > at ? [index] : []));
}

/** The time at which a message disappears. */
export function landsAt({ at, arrives = at + 1, lost }: Film["messages"][number]): number {
  return lost === "held" ? Infinity : lost === "dropped" || lost === "cut" ? at + 1 : arrives;
}

/** The current state of a board's roles. If its play is over, it is their last state. */
export function momentOf({ shown: { value } }: Board): Film["moments"][number] {
  return value.moments[unit.value] ?? value.moments.at(-1) ?? new Map();
}
