/**
 * The interface of an observer of a play. It is called before and after each unit of time, and may act on the stage.
 */
import type { Address, RoleStatus } from "@synod/protocol";
import type { ActorState } from "../actor.ts";
import type { Shown } from "../trace/show.ts";
import type { Note, TracedMessage } from "../trace/trace.ts";

/** A record on the disk of a role. */
export interface Stored {
  readonly entry: { readonly kind: string } & Readonly<Record<string, Shown>>;
  /** Whether the entry is synced. A crash removes unsynced entries. */
  readonly isDurable: boolean;
}

/** A value that a learner knows to be chosen. */
export interface Chosen {
  /** 0 where there is a single decree. */
  readonly slot: number;
  readonly value: string;
}

/** The visible state of a role. */
export interface Seen {
  readonly state: ActorState;
  readonly status: RoleStatus;
  readonly isLying: boolean;
  readonly disk: readonly Stored[];
  /** The values that it has learned since its last start. */
  readonly learned: readonly Chosen[];
}

/** All roles as they are when a unit of time is over, by name. */
export type Moment = ReadonlyMap<string, Seen>;

/** The number of acceptors, and the sizes of their quorums. */
export interface QuorumSizes {
  readonly acceptors?: number;
  readonly phase1: number;
  readonly phase2: number;
  /** The size in phase 2 of a fast ballot, for protocols that have fast ballots. */
  readonly fast?: number;
}

/** The decision of a user about a message. */
export type Fate = "deliver" | "hold" | "drop" | "duplicate";

/** The moves that a user can make to a role. */
export type Blow = "crash" | "restart" | "pause" | "resume" | "wipe" | "lie" | "repent" | "insist";

/** The stage as an observer sees it. */
export interface WatchedStage {
  /** Since the scenario began. */
  readonly now: number;
  /** Since all began. */
  readonly clock: number;
  readonly messages: readonly TracedMessage[];
  /** The indices of lying messages. */
  readonly lies: ReadonlySet<number>;
  readonly notes: readonly Note[];
  readonly addresses: readonly Address[];
  readonly quorums: QuorumSizes | undefined;
  look(address: Address): Seen;
  /** Decides about a message, by its place in `messages`. False when it is too late for that. */
  decide(index: number, fate: Fate): boolean;
  strike(address: Address, blow: Blow): boolean;
  /** Pairs of nodes whose link is cut, such as `1-3`, with the lower number first. */
  readonly cutLinks: readonly string[];
  /** Cuts or mends all links of a node to others. False when they are so already. */
  isolate(node: number, isCut: boolean): boolean;
  /** Cuts all links between these nodes and the others. False when they are so already. */
  split(nodes: readonly number[]): boolean;
  /** Restores all links. Returns false when none is cut. */
  unite(): boolean;
  note(text: string): void;
  run(time: number): void;
}

export interface Spectator {
  /** Called at the beginning of a unit of time, before any role acts. */
  unitBegins(stage: WatchedStage): void;
  unitEnds(stage: WatchedStage): void;
  /** A role has stopped permanently, because a message broke a rule on which the role relies. */
  ruleBroken(stage: WatchedStage, who: string, failure: unknown): void;
}

let present: Spectator | undefined;

/** The observer for new stages. */
export const spectatorOfNow = (): Spectator | undefined => present;

/** Runs `play` with an observer. Scenarios create their stages within `play`. */
export function watch<Result>(spectator: Spectator, play: () => Result): Result {
  const before = present;
  present = spectator;
  try {
    return play();
  } finally {
    present = before;
  }
}
