/** What a dispatcher and its executor tell each other. The executor speaks only in answer to a turn, and has one turn at a time. */
import type { Need } from "@synod/machines/internal";
import type { RowSource } from "@synod/rows/internal";

export interface Read {
  readonly client: number;
  /** As a `QueryWriter` has written it. */
  readonly query: Uint8Array;
}

/** Names one run of a function of a machine: its kind, and two numbers that are the same in another executor. */
export type Invocation = readonly [kind: number, first: number, second: number];

/** Why an executor has ended. The next one fails that invocation without running it. */
export interface Abort {
  /** Undefined if it ran no code of users. */
  readonly invocation: Invocation | undefined;
  readonly reason: "time" | "memory" | "exit";
  readonly detail: string;
  /** Lines as in `Error.stack`. */
  readonly frames: string;
}

export interface Turn {
  /** Forget all machines first, because the feed begins anew. */
  readonly isFresh: boolean;
  /** Lists of items that the executor lacks, cut anywhere. Unless `isFed`, more follow, and the turn has nothing else. */
  readonly feed: readonly Uint8Array[];
  readonly isFed: boolean;
  /** 0 if it is not in charge, and must change nothing. */
  readonly epoch: number;
  /** Entries of clients, each the next one of its session. */
  readonly requests: readonly Uint8Array[];
  readonly reads: readonly Read[];
  /** What the quota leaves for all machines together. */
  readonly quotaBytes: number;
  /** What all rows may take. */
  readonly rowLimitBytes: number;
  /** Where the node's rows are. Undefined if they are in its replica's memory, and the feed brings all of them. */
  readonly place: string | undefined;
  /** No other node can take these over, so their calls are refused. */
  readonly unmet: readonly Need[];
  readonly aborts: readonly Abort[];
}

export interface TurnResult {
  /** How many of the first requests and reads it has taken. The others must come again. */
  readonly requests: number;
  readonly reads: number;
  /** A list of items; empty if nothing has changed. */
  readonly batch: Uint8Array;
  /** They may leave when this batch and all before it are chosen. */
  readonly answers: readonly { readonly client: number; readonly reply: Uint8Array }[];
  /** The code that calls or timers wait for. */
  readonly lacks: readonly Need[];
  /** When it wants its next turn at the latest. */
  readonly wakeInMs: number;
  /** The machines that it can run. */
  readonly code: readonly Need[];
  /** What all machines may take of its heap. */
  readonly limitBytes: number;
  /** Failures that no caller gets. */
  readonly notices: readonly string[];
  /** Set if it could not read the rows. Then nothing else of this turn counts, and the feed must begin anew. */
  readonly fault?: { readonly isDamage: boolean; readonly detail: string };
}

export interface ExecutorHost {
  /** In milliseconds since 1970. */
  readonly wallClock: () => number;
  /** Milliseconds on a clock that never jumps. */
  readonly nowMs: () => number;
  readonly random: () => number;
  /** What the objects of all machines may take of its heap. */
  readonly heapBytes: number;
  /** Opens the rows at the `place` of a turn. A host whose turns have none may leave it out. */
  readonly openRows?: ((place: string) => RowSource) | undefined;
  /** In place of the size of the cache of rows. */
  readonly cacheBytes?: number | undefined;
  /** In place of the size of a piece of a new base, and of the fewest writes that are worth one. */
  readonly pieceBytes?: number | undefined;
  /** In place of the number of rows that a pass takes at once. */
  readonly passRows?: number | undefined;
  /** Called before each invocation, and with the kind 0 after it. */
  readonly enter: (kind: number, first: number, second: number) => void;
}

export const invocationKind = { none: 0, command: 1, query: 2, timer: 3, begin: 4, conversion: 5 } as const;

/** The session needs a number of its own, because it is near 10 ** 14 after a restore. */
export function commandInvocation(session: number, sequence: number, index: number): Invocation {
  return [invocationKind.command, session, (sequence % 2 ** 28) * 2 ** 24 + index];
}
