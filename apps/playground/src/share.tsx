/** Ways to share what is shown: a link, a command, a test, JSON lines, and a drawing. */
import { linesOf, testOf, writeLink } from "@synod/stage/internal";
import { signal } from "@preact/signals";
import { addressOfNow } from "./address.ts";
import { copyText } from "./clipboard.ts";
import { drawingOf } from "./drawing.tsx";
import { board, play, shown } from "./state.ts";

const copied = signal("");

export function Share() {
  const film = shown.value;
  const recorded = board.recorded.value?.link;
  const link = recorded ?? writeLink({ play: play.value, at: 0 });
  const address = addressOfNow();
  const name = `${film.play.protocol}-${film.play.scenario}`;
  return (
    <div class="take-along">
      <Copied label="Everyone who opens this address sees the same" text={address} />
      <Copied
        label="To show it in your own page"
        text={`<iframe src="${address}" title="Synod playground" width="100%" height="640" allow="clipboard-write"></iframe>`}
      />
      <Copied label="To run it in a terminal, with the same hash" text={`npx synod replay ${link}`} />
      <p>
        hash <code class="hash">{film.hash}</code>
      </p>
      <div class="acts">
        {recorded === undefined && (
          <button type="button" onClick={() => save(`${name}.test.mjs`, "text/javascript", testOf(film))}>
            As a test
          </button>
        )}
        <button type="button" onClick={() => save(`${name}.jsonl`, "application/jsonl", linesOf(film, link))}>
          As JSON lines
        </button>
        <button type="button" onClick={() => save(`${name}.svg`, "image/svg+xml", drawingOf(film))}>
          As SVG
        </button>
      </div>
    </div>
  );
}

function Copied({ label, text }: { readonly label: string; readonly text: string }) {
  const copy = async (): Promise<void> => {
    await copyText(text);
    copied.value = text;
  };
  return (
    <label>
      {label}
      <span>
        <input readOnly value={text} onFocus={(event) => event.currentTarget.select()} />
        <button type="button" onClick={() => void copy()}>
          {copied.value === text ? "Copied" : "Copy"}
        </button>
      </span>
    </label>
  );
}

function save(name: string, type: string, text: string): void {
  const url = URL.createObjectURL(new Blob([text], { type }));
  const anchor = Object.assign(document.createElement("a"), { href: url, download: name });
  anchor.click();
  URL.revokeObjectURL(url);
}
