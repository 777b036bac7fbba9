/** Each action is asked for in a dialog. That is outside the views, so that their updates do not touch it. */
import { signal, useSignal } from "@preact/signals";
import type { Outcome } from "@synod/cli/console-api";
import type { ComponentChildren, JSX } from "preact";
import { useLayoutEffect, useRef } from "preact/hooks";
import { actionsTaken } from "./live.tsx";
import { clearNotice, notify, notifyOfFailure } from "./notice.ts";
import type { Answer } from "./server.ts";

export interface Question {
  /** The text of the button that confirms. */
  readonly verb: string;
  readonly title: string;
  readonly consequence: string;
  readonly isDestructive?: boolean;
  readonly fields?: ComponentChildren;
  readonly perform: (field: (name: string) => string) => Promise<Answer<Outcome>>;
  readonly done: string;
}

export const mayWrite = signal(false);
export const asked = signal<Question | undefined>(undefined);

export function ask(question: Question): void {
  clearNotice();
  asked.value = question;
}

export function Offer({
  label,
  question,
}: {
  readonly label: string;
  readonly question: Question;
}): JSX.Element | null {
  if (!mayWrite.value) return null;
  return (
    <button type="button" onClick={() => ask(question)}>
      {label}
    </button>
  );
}

export function Confirmation({ question }: { readonly question: Question }): JSX.Element {
  const dialog = useRef<HTMLDialogElement>(null);
  const isUnderWay = useSignal(false);
  const refusal = useSignal("");
  useLayoutEffect(() => dialog.current?.showModal(), []);

  const confirm = async (form: HTMLFormElement): Promise<void> => {
    if (isUnderWay.value) return;
    const fields = new FormData(form);
    isUnderWay.value = true;
    refusal.value = "";
    const answer = await question.perform((name) => String(fields.get(name)));
    isUnderWay.value = false;
    actionsTaken.value += 1;
    if ("trouble" in answer) {
      // The dialog may have been closed meanwhile.
      const text = `${answer.trouble.title}: ${answer.trouble.detail}`;
      if (dialog.current?.open) refusal.value = text;
      else notifyOfFailure(text);
      return;
    }
    if (answer.data.isDone) notify(question.done);
    else notifyOfFailure("Nothing was done, because its state had changed.");
    dialog.current?.close();
    // The button that had the focus is about to disappear.
    document.querySelector("h1")?.focus({ preventScroll: true });
  };

  return (
    <dialog ref={dialog} aria-labelledby="question" onClose={() => (asked.value = undefined)}>
      <form
        class="stack"
        onInput={() => (refusal.value = "")}
        onSubmit={(event) => {
          event.preventDefault();
          void confirm(event.currentTarget);
        }}
      >
        <h2 id="question">{question.title}</h2>
        <p>{question.consequence}</p>
        {question.fields}
        {refusal.value && (
          <p class="callout bad" role="alert">
            {refusal}
          </p>
        )}
        <div class="buttons">
          {/* It has the focus, so that a second Enter by mistake confirms nothing. */}
          <button type="button" autofocus onClick={() => dialog.current?.close()}>
            Go back
          </button>
          <button class={question.isDestructive ? "primary bad" : "primary"} aria-disabled={isUnderWay.value}>
            {question.verb}
          </button>
        </div>
      </form>
    </dialog>
  );
}
