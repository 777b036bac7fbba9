/**
 * Records the state of all roles after each unit of time, and makes the moves of a user at their times.
 */
import { nodeOf, showAddress } from "@synod/protocol";
import type { Note, TracedMessage } from "../trace/trace.ts";
import type { Move } from "./moves.ts";
import { namesOf } from "./names.ts";
import type { Moment, QuorumSizes, Spectator, WatchedStage } from "../watching/spectator.ts";

/** The effect of each move, for a note that begins with the name of its object. */
const effects: Readonly<Record<Move["act"], string>> = {
  deliver: "is delivered at once",
  hold: "is held back",
  drop: "is dropped",
  duplicate: "is sent twice",
  crash: "crashes",
  restart: "restarts",
  pause: "stands still",
  resume: "goes on",
  wipe: "loses its disk",
  lie: "begins to lie",
  repent: "tells the truth again",
  cut: "is cut off",
  mend: "is connected again",
  insist: "will propose its own value, whatever it is told",
  split: "cut off from the others",
  unite: "connected again",
};

/** The first rule of the protocol that was seen broken. */
export interface Breach {
  readonly at: number;
  readonly message: string;
  /** The slot in which the rule is broken, if it is about one. */
  readonly slot?: number;
}

export class Camera implements Spectator {
  readonly #moves: readonly Move[];
  #stage: WatchedStage | undefined;
  #moments: Moment[] = [];
  #cutLinks: (readonly string[])[] = [];
  #prologue = 0;
  #breach: Breach | undefined;

  constructor(moves: readonly Move[]) {
    this.#moves = moves;
  }

  get breach(): Breach | undefined {
    return this.#breach;
  }

  get messages(): readonly TracedMessage[] {
    return this.#stage?.messages ?? [];
  }

  get lies(): ReadonlySet<number> {
    return this.#stage?.lies ?? new Set();
  }

  get notes(): readonly Note[] {
    return this.#stage?.notes ?? [];
  }

  get quorums(): QuorumSizes | undefined {
    return this.#stage?.quorums;
  }

  get moments(): readonly Moment[] {
    return this.#moments;
  }

  /** For each moment, the links that are cut. */
  get cutLinks(): readonly (readonly string[])[] {
    return this.#cutLinks;
  }

  /** Units of time before the scenario began. */
  get prologue(): number {
    return this.#prologue;
  }

  /** Time passes without further actions of the scenario. */
  goOn(units: number): void {
    if (units > 0) this.#stage?.run(this.#stage.now + units - 1);
  }

  unitBegins(stage: WatchedStage): void {
    this.#stage = stage;
    const prologue = stage.clock - stage.now;
    if (prologue !== this.#prologue) {
      this.#moments = [];
      this.#cutLinks = [];
    }
    this.#prologue = prologue;
    for (const move of this.#moves) if (move.at === stage.clock) make(move, stage);
  }

  unitEnds(stage: WatchedStage): void {
    const moment = new Map(stage.addresses.map((address) => [showAddress(address), stage.look(address)]));
    this.#moments.push(moment);
    this.#cutLinks.push(stage.cutLinks);
  }

  ruleBroken(stage: WatchedStage, who: string, failure: unknown): void {
    const reason = failure instanceof Error ? failure.message : String(failure);
    const liars = [...stage.lies].flatMap((index) => stage.messages[index]?.from ?? []);
    // A role believes what it is told, so after a lie its own account may be false.
    const message =
      liars.length === 0
        ? `${who} stops: ${reason}`
        : `${who} stops, because it got messages that contradict each other: ${namesOf(liars)} lied`;
    stage.note(message);
    this.#breach ??= { at: stage.now, message };
  }
}

/** An impossible move, such as dropping a message that has already arrived, has no effect. */
function make(move: Move, stage: WatchedStage): void {
  const object = tryMove(move, stage);
  if (object !== undefined) stage.note(`${object} ${effects[move.act]}, by hand`);
}

/** Makes a move, and returns the name of its object; undefined when the move is impossible. */
function tryMove(move: Move, stage: WatchedStage): string | undefined {
  if ("message" in move) return decide(move, stage);
  if ("who" in move) return strike(move, stage);
  if (move.act === "unite") return stage.unite() ? "all nodes are" : undefined;
  const isOne = move.nodes.length === 1;
  return stage.split(move.nodes)
    ? `node${isOne ? "" : "s"} ${move.nodes.join(", ")} ${isOne ? "is" : "are"}`
    : undefined;
}

function decide({ message, act }: Extract<Move, { message: number }>, stage: WatchedStage): string | undefined {
  const { kind, from, to } = stage.messages[message] ?? {};
  return stage.decide(message, act) ? `${kind} from ${from} to ${to}` : undefined;
}

function strike({ who, act }: Extract<Move, { who: string }>, stage: WatchedStage): string | undefined {
  const struck = stage.addresses.filter((address) => [showAddress(address), `node ${nodeOf(address)}`].includes(who));
  const [first] = struck;
  if (first === undefined) return undefined;
  if (act === "cut" || act === "mend")
    return stage.isolate(nodeOf(first), act === "cut") ? `node ${nodeOf(first)}` : undefined;
  return struck.filter((address) => stage.strike(address, act)).length > 0 ? who : undefined;
}
