/** Shows a view, and keeps it up to date. Data that may no longer be true is marked as such. */
import { signal, useSignal } from "@preact/signals";
import type { Views } from "@synod/cli/console-api";
import type { ComponentChildren, JSX } from "preact";
import { useEffect, useLayoutEffect } from "preact/hooks";
import type { Parameters } from "./address.ts";
import { returnToPlace } from "./place.ts";
import { noAnswer, read, type Trouble } from "./server.ts";
import { showTime } from "./words.ts";

/** Counts the actions. Each makes the views read again at once. */
export const actionsTaken = signal(0);

interface LiveProps<View extends keyof Views> {
  readonly view: View;
  /** They must not change: another address gets a new component. */
  readonly parameters?: Parameters;
  /** The pause between an answer and the next request. */
  readonly pauseMs?: number;
  readonly children: (data: Views[View]) => ComponentChildren;
}

const overdue: Trouble = { title: noAnswer, detail: "The request is still under way." };

export function Live<View extends keyof Views>({
  view,
  parameters = {},
  pauseMs = 1000,
  children,
}: LiveProps<View>): JSX.Element {
  const last = useSignal<{ readonly data: Views[View]; readonly at: number } | undefined>(undefined);
  const trouble = useSignal<Trouble | undefined>(undefined);

  useEffect(() => {
    const left = new AbortController();
    let timer: number | undefined;
    const refresh = async (): Promise<void> => {
      timer = setTimeout(() => (trouble.value ??= overdue), pauseMs + 2000);
      const answer = await read(view, parameters, left.signal);
      if (left.signal.aborted) return;
      clearTimeout(timer);
      if ("data" in answer) last.value = { data: answer.data, at: Date.now() };
      trouble.value = "trouble" in answer ? answer.trouble : undefined;
      timer = setTimeout(() => void refresh(), pauseMs);
    };
    void refresh();
    return () => {
      left.abort();
      clearTimeout(timer);
    };
  }, [actionsTaken.value]);

  const hasData = last.value !== undefined;
  useLayoutEffect(() => void (hasData && returnToPlace()), [hasData]);

  return (
    <div class="live">
      {trouble.value && (
        <div class="callout bad trouble" role="alert">
          <strong>{trouble.value.title}</strong>
          <p>{trouble.value.detail}</p>
          {last.value && <p>What follows is from {showTime(last.value.at)}, and may no longer be true.</p>}
        </div>
      )}
      <div class={trouble.value ? "stack stale" : "stack"}>
        {last.value ? children(last.value.data) : !trouble.value && <p class="quiet loading">Loading…</p>}
      </div>
    </div>
  );
}
