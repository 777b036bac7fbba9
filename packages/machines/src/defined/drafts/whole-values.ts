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
  return { view, prepare: () => (view.every((byte, at) => byte === original[at]) ? undefined : write) };
}
