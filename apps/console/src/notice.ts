/** What the last action in this view has done. */
import { signal } from "@preact/signals";

/** The view soon shows what came of an action, and its notice would then contradict that. */
const shownMs = 4000;

export const notice = signal("");
let timer: number | undefined;

export function notify(text: string): void {
  notifyOfFailure(text);
  timer = setTimeout(clearNotice, shownMs);
}

/** No view shows a failure, so it stays until the next question or address. */
export function notifyOfFailure(text: string): void {
  clearTimeout(timer);
  notice.value = text;
}

export function clearNotice(): void {
  notifyOfFailure("");
}
