/** The lines of a sequence diagram, for the page and for the exported drawing. */
import type { Film } from "@synod/stage";
import { render } from "preact";
import { useMemo } from "preact/hooks";
import { lineHeight, rowsOf, type Rows } from "./sequence-layout.ts";
import { lastUnit, told } from "./state.ts";
import { labelOf, phaseOf, shorten, shortName, tellNote } from "./words.ts";

export const width = 440;
export const labels = 140;
const edge = 14;
/** With more messages than this, lines cover each other, so they are drawn thinner. */
const many = 500;

/** The lifelines, a line for each message, and the texts next to them. */
export function Lines({ film, rows, last }: { readonly film: Film; readonly rows: Rows; readonly last: number }) {
  return useMemo(() => {
    const laneOf = lanesOf(film.cast);
    return (
      <g class={film.messages.length > many ? "dense" : ""}>
        {film.cast.map((name) => (
          <line key={name} class="life" x1={laneOf(name)} x2={laneOf(name)} y1="0" y2={rows.height} />
        ))}
        {film.messages.map((message, index) => {
          const { at, from, to, arrives = at + 1, lost } = message;
          if (at > last) return null;
          const part = lost === undefined || lost === "down" ? 1 : 0.6;
          const x1 = laneOf(from);
          const x2 = laneOf(from) + (laneOf(to) - laneOf(from)) * part;
          const y1 = rows.yOf(at);
          const y2 = rows.yOf(at) + (rows.yOf(arrives) - rows.yOf(at)) * part;
          return (
            <g key={index} class={phaseOf(message)}>
              <line x1={x1} y1={y1} x2={x2} y2={y2} />
              {lost === undefined ? (
                <circle cx={x2} cy={y2} r="2.2" />
              ) : (
                <path class="lost" d={`M${x2 - 3} ${y2 - 3}l6 6m0-6l-6 6`} />
              )}
            </g>
          );
        })}
        {[...new Set([...told.value.keys(), ...film.notes.map(({ at }) => at)])]
          .filter((at) => at <= last)
          .flatMap((at) =>
            textsAt(film, at).map(({ text, kind }, line) => (
              <text key={`${at} ${line}`} class={kind} x={width - labels + 8} y={rows.yOf(at) + 4 + line * lineHeight}>
                {text}
              </text>
            )),
          )}
      </g>
    );
  }, [film, rows, last]);
}

/** The texts next to the diagram at a time. */
export function textsAt(film: Film, at: number): readonly { readonly text: string; readonly kind: string }[] {
  const notes = film.notes
    .filter((note) => note.at === at)
    .map(({ text }) => ({ text: shorten(tellNote(text, film.play.protocol), 21), kind: "note" }));
  const first = (told.value.get(at) ?? []).flatMap(({ messages: [index = 0] }) => film.messages[index] ?? []);
  const said = new Map(first.map((message) => [labelOf(message, 21), phaseOf(message)]));
  return [...notes, ...[...said].map(([text, kind]) => ({ text, kind }))];
}

function lanesOf(cast: readonly string[]): (name: string) => number {
  const stride = (width - labels - 2 * edge) / Math.max(1, cast.length - 1);
  const lanes = new Map(cast.map((name, index) => [name, edge + index * stride]));
  return (name) => lanes.get(name) ?? 0;
}

export function Names({ film }: { readonly film: Film }) {
  const laneOf = lanesOf(film.cast);
  return (
    <g class={`names ${film.cast.length > 14 ? "many" : ""}`}>
      {film.cast.map((name) => (
        <text key={name} x={laneOf(name)} y="14">
          {shortName(name)}
        </text>
      ))}
    </g>
  );
}

/** The colours of the page in the light theme. */
const style = `
  text { font: 12px system-ui, sans-serif; fill: #767c89 } .names text { text-anchor: middle }
  line { stroke: #767c89 } circle { fill: #767c89 } .life { stroke: #e3dfd6 } .lost, .note { stroke: #a3274d; fill: none }
  .client line { stroke: #00795a } .client circle, text.client { fill: #00795a }
  .first line { stroke: #0068a8 } .first circle, text.first { fill: #0068a8 }
  .second line { stroke: #c24f00 } .second circle, text.second { fill: #c24f00 }
  text.note { stroke: none; fill: #a3274d }`;

/** The diagram as an SVG file. */
export function drawingOf(film: Film): string {
  const last = lastUnit.value;
  const rows = rowsOf(film, last, (at) => textsAt(film, at).length);
  const box = document.createElement("div");
  render(
    <svg xmlns="http://www.w3.org/2000/svg" viewBox={`-10 -10 ${width + 20} ${rows.height + 40}`} width={width * 2}>
      <title>{film.title}</title>
      <style>{style}</style>
      <rect x="-10" y="-10" width={width + 20} height={rows.height + 40} fill="#fbfaf7" />
      <Names film={film} />
      <g transform="translate(0 20)">
        <Lines film={film} rows={rows} last={last} />
      </g>
    </svg>,
    box,
  );
  const [drawing] = box.children;
  return drawing === undefined ? "" : new XMLSerializer().serializeToString(drawing);
}
