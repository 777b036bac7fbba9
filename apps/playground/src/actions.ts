/**
 * The actions of the user: opening a play, selecting a role or message, and changing the run. Each change can be
 * undone.
 */
import { mostUnits, type Blow, type Fate, type Linked, type Move, type Play } from "@synod/stage/internal";
import { batch, signal } from "@preact/signals";
import { glideTo, stopAt, usualPace } from "./clock.ts";
import { atRest, boards, newBoard, other, place, play, unit, type Board } from "./state.ts";

/** A message, by its index, or a role, by its name, on one of the boards. */
export type Picked = { readonly board: Board } & ({ readonly message: number } | { readonly who: string });

export const picked = signal<Picked | undefined>(undefined);

/** Whether the user has ever selected something. Until then, the page shows that this is possible. */
export const hasPicked = signal(false);

/** An action that becomes a step in the browser's history: opening another play, or a move. */
type Turn = "play" | "move";
let turn: Turn | undefined;

/** Returns the action since the address was last written. */
export function takeTurn(): Turn | undefined {
  const last = turn;
  turn = undefined;
  return last;
}

export function open({ play: next, at, beside, chapter }: Linked): void {
  batch(() => {
    turn = "play";
    picked.value = undefined;
    place.value = chapter;
    play.value = next;
    other.value = beside && newBoard(beside);
    usualPace();
    stopAt(at + atRest);
  });
}

/** After a move, the run continues for this long, which is enough to elect another leader. */
const aftermathUnits = 120;

type Deed =
  | { readonly act: Fate; readonly message: number }
  | { readonly act: Blow | "cut" | "mend"; readonly who: string }
  | { readonly act: "split"; readonly nodes: readonly number[] }
  | { readonly act: "unite" };

/**
 * Makes a move at the current time, and drops later moves. If two plays are compared, a move on a role applies to its
 * node in both.
 */
export function act(on: Board, deed: Deed): void {
  const isShared = boards.value.length > 1 && !("message" in deed);
  const done = isShared && "who" in deed ? { ...deed, who: `node ${deed.who.split(" ")[1]}` } : deed;
  batch(() => {
    turn = "move";
    picked.value = undefined;
    place.value = undefined;
    for (const each of isShared ? boards.value : [on]) {
      const { protocol, scenario, moves, more } = each.play.value;
      const { prologue, moments } = each.shown.value;
      const at = prologue + unit.value + 1;
      // Of two compared plays, the shorter one may be over by now.
      const overUnits = unit.value - moments.length;
      const needed = overUnits > 0 ? Math.min(more + overUnits + aftermathUnits, mostUnits) : aftermathUnits;
      const move: Move = { at, ...done };
      each.play.value = {
        ...{ protocol, scenario, more: Math.max(more, needed) },
        moves: [...moves.filter((earlier) => earlier.at <= at), move],
      };
    }
  });
  // A move on a role shows its effect in the next unit of time, a move on a message in the current one.
  glideTo(unit.value + atRest + ("message" in deed ? 0 : 1));
}

/** Whether there is a move to undo. */
export const canUndo = (): boolean =>
  place.value === undefined && boards.value.some(({ play: { value } }) => value.moves.length > 0);

/**
 * Undoes the last move. If it was made on this page, this is a step back in the browser's history. If it came with the
 * link, the move is removed.
 */
export function undo(): void {
  if (!canUndo()) return;
  const state: unknown = history.state;
  if (typeof state === "object" && state !== null && "isMove" in state && state.isMove === true) return history.back();
  const lasts = boards.value.map((each) => each.play.value.moves.at(-1));
  // A move that was made in both plays is undone in both. Otherwise, the later move is undone.
  const areAlike = lasts.every((last) => last !== undefined && !("message" in last) && last.act === lasts[0]?.act);
  const timeOf = (index: number): number => (lasts[index]?.at ?? -1) - (boards.value[index]?.shown.value.prologue ?? 0);
  const latest = Math.max(...lasts.map((_, index) => timeOf(index)));
  batch(() => {
    turn = "play";
    picked.value = undefined;
    for (const [index, { play: own }] of boards.value.entries()) {
      if (areAlike || timeOf(index) === latest) own.value = withoutLast(own.value);
    }
  });
}

function withoutLast({ protocol, scenario, moves, more }: Play): Play {
  const rest = moves.slice(0, -1);
  return { protocol, scenario, moves: rest, more: rest.length === 0 ? 0 : more };
}

export function pick(what: Picked): void {
  stopAt(unit.value + atRest);
  hasPicked.value = true;
  picked.value = isPicked(what) ? undefined : what;
}

export function isPicked(what: Picked): boolean {
  const is = picked.value;
  if (is?.board !== what.board) return false;
  return "who" in what ? "who" in is && is.who === what.who : "message" in is && is.message === what.message;
}
