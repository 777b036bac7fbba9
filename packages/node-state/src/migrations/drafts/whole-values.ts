/** The drafts of dates and bytes are copies, which are compared with their originals at the end. */
import type { Draft } from "./draft.ts";

export function dateDraft(original: Date): Draft {
  const view = new Date(original);
  const write = (): void => void original.setTime(view.getTime());
  return { view, prepare: () => (Object.is(view.getTime(), original.getTime()) ? undefined : write) };
}

export function bytesDraft(original: Uint8Array): Draft {
  const view = original.slice();
  const write = (): void => original.set(view);
  return { view, prepare: () => (areEqual(view, original) ? undefined : write) };
}

/** `every` would call a function for each byte. */
function areEqual(view: Uint8Array, original: Uint8Array): boolean {
  for (let at = 0; at < view.length; at++) if (view[at] !== original[at]) return false;
  return true;
}
