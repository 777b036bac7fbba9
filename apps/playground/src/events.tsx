/** A list of all events as sentences. It can be read and clicked, and serves users who cannot see the picture. */
import { stopAt } from "./clock.ts";
import { atRest, shown, step, steps, told } from "./state.ts";
import { tellNotes } from "./words.ts";

export function Events() {
  return (
    <ol class="events">
      {steps.value.map((at) => {
        const deeds = [...tellNotes(shown.value, at), ...(told.value.get(at) ?? []).map(({ deed }) => deed)];
        return (
          <li key={at}>
            <button
              type="button"
              aria-current={step.value === at ? "step" : undefined}
              onClick={() => stopAt(at + atRest)}
            >
              <span class="time">{at}</span>
              <span>{deeds.length > 0 ? deeds.join(" ") : "No message is sent."}</span>
            </button>
          </li>
        );
      })}
    </ol>
  );
}
