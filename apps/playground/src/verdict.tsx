/** One line that summarises the current state. */
import { verdictAt } from "@synod/stage";
import { unit, type Board } from "./state.ts";

export function VerdictLine({ board }: { readonly board: Board }) {
  const { tone, text } = verdictAt(board.shown.value, unit.value);
  return (
    <p class={`verdict ${tone}`} role="status" aria-label="Verdict">
      <svg viewBox="0 0 20 20" aria-hidden="true">
        {tone === "good" && <path d="m4 10.5 4 4 8-9" />}
        {tone === "bad" && <path d="m5 5 10 10M15 5 5 15" />}
        {tone === "open" && <path d="M4 10h.01M10 10h.01M16 10h.01" />}
      </svg>
      {text}
    </p>
  );
}
