/**
 * Keeps the address of the page up to date. It contains all changes and the current step, so everyone who opens it sees
 * the same. Each change, and each newly opened play, is a step in the browser's history, also after the page is
 * reloaded.
 */
import { readLink, writeChapterLink, writeLink } from "@synod/stage/internal";
import { batch, effect, signal } from "@preact/signals";
import { beginPage } from "./chapter.ts";
import { open, takeTurn } from "./actions.ts";
import { museumLink, openView, view } from "./views.tsx";
import { board, other, place, play, recording, unit, type Recording } from "./state.ts";

/** The error in the opened link. */
export const trouble = signal<string | undefined>(undefined);

/** Whether a recorded run is being loaded. */
export const isRunning = signal(false);

async function openRun(link: string): Promise<void> {
  isRunning.value = true;
  try {
    const { record } = await import("./recordings.ts");
    const [, run = "", at] = /^#(.*?)(?:\/at-(\d{1,5}))?$/.exec(link) ?? [];
    const recorded = record(run);
    if (typeof recorded === "string") {
      history.replaceState(null, "", `${museumLink}/${recorded}`);
      return void openView(location.hash);
    }
    // Between these two changes, the play on the board would have no recording.
    batch(() => {
      recording.value = recorded;
      open({ play: recorded.film.play, at: at === undefined ? usualUnitOf(recorded) : Number(at) });
    });
    scrollTo(0, 0);
  } catch (failure) {
    trouble.value = failure instanceof Error ? failure.message : String(failure);
  } finally {
    isRunning.value = false;
  }
}

/** A script opens at its beginning, and an exploration where the rule is broken. */
const usualUnitOf = ({ pointed, film }: Recording): number => (pointed === undefined ? (film.steps.at(-1) ?? 0) : 0);

/**
 * Opens the link in the address in one batch. Otherwise, the first change on the page would overwrite the address
 * before it was read.
 */
const openAddress = (): void => batch(openNamed);

function openNamed(): void {
  trouble.value = undefined;
  // The list of exhibits is long, and the next page must not open where it was left.
  if (view.value !== undefined) scrollTo(0, 0);
  if (openView(location.hash)) return;
  if (location.hash.length < 2) return beginPage();
  try {
    if (/^#(exhibit|seed|explored)\//.test(location.hash)) return void openRun(decodeURIComponent(location.hash));
    open(readLink(decodeURIComponent(location.hash)));
  } catch (failure) {
    trouble.value = failure instanceof Error ? failure.message : String(failure);
  }
}

/**
 * The complete address of the current step, for other people. Each chapter has a page of its own, so that a preview of
 * the address shows its question.
 */
export function addressOfNow(): string {
  // Not every web server shows index.html for its folder.
  const first = location.pathname.endsWith(".html") ? "index.html" : "./";
  const page = place.value === undefined ? first : `${place.value.name}.html`;
  return new URL(`${page}#${linkOfNow()}`, location.href).href;
}

/** The link to the current step. */
export function linkOfNow(): string {
  if (place.value !== undefined) return writeChapterLink(place.value, unit.value);
  const run = board.recorded.value;
  if (run !== undefined) return unit.value === usualUnitOf(run) ? run.link : `${run.link}/at-${unit.value}`;
  return writeLink({ play: play.value, at: unit.value, beside: other.value?.play.value });
}

/**
 * The shortest time between two changes of the address, in milliseconds. Browsers allow only a hundred changes in half
 * a minute, and dragging the slider would cause more.
 */
const leastBetween = 350;
let lastWritten = -leastBetween;
let waiting:
  | { readonly hash: string; readonly over: string; readonly timer: ReturnType<typeof setTimeout> }
  | undefined;

function writeStep(hash: string): void {
  clearTimeout(waiting?.timer);
  const wait = lastWritten + leastBetween - performance.now();
  waiting = { hash, over: location.hash, timer: setTimeout(writeWaiting, Math.max(0, wait)) };
  if (wait <= 0) writeWaiting();
}

function writeWaiting(): void {
  if (waiting === undefined) return;
  const { hash, over, timer } = waiting;
  clearTimeout(timer);
  waiting = undefined;
  // The user has opened another link meanwhile.
  if (location.hash !== over) return;
  lastWritten = performance.now();
  history.replaceState(history.state, "", hash);
}

export function followAddress(): void {
  let written = location.hash;
  /** Opening an address adds no step to the history, even if the page writes the link differently. */
  let isReading = true;
  openAddress();
  addEventListener("hashchange", () => {
    // The page itself has written this address.
    if (location.hash === written) return;
    clearTimeout(waiting?.timer);
    waiting = undefined;
    written = location.hash;
    isReading = true;
    openAddress();
    isReading = false;
  });
  effect(() => {
    // A view is left by a link, also by one to the address that was written last.
    if (view.value !== undefined) written = location.hash;
    if (view.value !== undefined || isRunning.value) return;
    const hash = `#${linkOfNow()}`;
    const turn = takeTurn();
    // A bad link stays in the address, so that it can be corrected, until the user makes a move.
    if (turn === "move") trouble.value = undefined;
    if (trouble.value !== undefined) return;
    if (hash === written) return;
    written = hash;
    if (turn === undefined || isReading) return writeStep(hash);
    writeWaiting();
    history.pushState({ isMove: turn === "move" }, "", hash);
  });
  addEventListener("pagehide", writeWaiting);
  isReading = false;
}
