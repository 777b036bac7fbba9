/** Describes the present event in a sentence, with its reason. */
import { quorumsAt, type Quorums, type QuorumSizes } from "@synod/stage";
import { Ask } from "./ask.tsx";
import { asked, opened, openChapter } from "./chapter.ts";
import { canUndo, undo } from "./actions.ts";
import { boards, end, lastStep, time, type Board } from "./state.ts";
import { tellNotes } from "./words.ts";

const mostTold = 3;

export function Narration({ board }: { readonly board: Board }) {
  const { messages, summary, breach, quorums: sizes } = board.shown.value;
  const { mistake } = board.recorded.value ?? {};
  const steps = board.steps.value;
  const at = lastStep(steps);
  const all = board.told.value.get(at) ?? [];
  const telling = all.filter(({ messages: told }) => told.some((index) => board.news.value.has(index)));
  const deeds = (telling.length > 0 ? telling : all).slice(0, mostTold);
  const isOver = at === steps.at(-1);
  const isAlone = boards.value.length === 1;
  const quorums = isAlone ? board.quorums.value : undefined;
  const before = steps.findLast((step) => step < at);
  const isNew = before === undefined || quorumsAt(board.shown.value, before)?.conclusion !== quorums?.conclusion;
  const isAsking = asked.value !== undefined && asked.value.answer === undefined;
  const isConcluding = quorums !== undefined && quorums.conclusion !== "" && isNew;
  return (
    <section class="narration" aria-label="What happens">
      <div aria-live="polite">
        {tellNotes(board.shown.value, at).map((text) => (
          <p key={text}>
            <span class="deed note">{text}</span>
          </p>
        ))}
        {deeds.map(({ deed, reason, messages: [first] }, index) => (
          <p key={first}>
            <span class="deed">{deed}</span>{" "}
            {!isConcluding && deeds.findIndex((each) => each.reason === reason) === index && (
              <span class="reason">{reason}</span>
            )}
          </p>
        ))}
        {mistake?.at === at && <p class="deed note">The bug: {mistake.text}</p>}
        {isAlone && <Ask />}
        {isOver && mistake !== undefined && <p class="deed">{summary}</p>}
        {quorums && sizes && <Conclusion quorums={quorums} sizes={sizes} isNew={isConcluding && !isAsking} />}
        {isOver && (breach === undefined || !isAlone) && (opened.value === undefined || !isAlone) && (
          <p class="deed">{summary}</p>
        )}
        {messages.length === 0 && <p>Nothing is sent.</p>}
      </div>
    </section>
  );
}

/** The conclusion from the outlined quorums, with the meaning of their colours. */
function Conclusion({ quorums, sizes, isNew }: { quorums: Quorums; sizes: QuorumSizes; isNew: boolean }) {
  const { promises, accepted, shared, conclusion } = quorums;
  const { phase1, phase2, fast } = sizes;
  const size = phase1 === phase2 ? `${phase1} acceptors` : `${phase1} promises or ${phase2} votes`;
  return (
    <div class="conclusion">
      <p class="legend">
        {promises !== undefined && <span class="first">promised ballot {promises.ballot}</span>}
        {accepted.map(({ value, ballot }, index) => (
          <span key={value} class={`second value-${index}`}>
            accepted {value} in ballot {ballot}
          </span>
        ))}
        {shared.length > 0 && <span class="shared">in both quorums</span>}
        A quorum is {size}
        {fast !== undefined && `, in a fast ballot ${fast}`}.
      </p>
      {isNew && <p>{conclusion}</p>}
    </div>
  );
}

/** The end of a part: its conclusion, and suggestions for the next one. */
export function Onward() {
  const now = opened.value;
  if (now === undefined) {
    return canUndo() ? (
      <div class="onward">
        <button type="button" onClick={undo}>
          Undo the last move
        </button>
      </div>
    ) : null;
  }
  if (time.value < end.value) return null;
  const { chapter, part } = now;
  const next = chapter.parts[chapter.parts.indexOf(part) + 1];
  return (
    <div class="onward lesson">
      <p>{part.lesson}</p>
      {next !== undefined && (
        <button type="button" class="strong" onClick={() => openChapter(chapter.name, next.name)}>
          {next.title}
        </button>
      )}
    </div>
  );
}
