/**
 * Compares the sentences of each chapter of the playground with the reviewed files in `told/`.
 * `SYNOD_DRAWINGS=update` writes the files.
 */
import { mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { expect, test } from "vitest";
import { chapters, film, newsIn, quorumsAt, readLink, tell, verdictAt, type Film, type Play } from "../src/internal.ts";

const folder = new URL("./told/", import.meta.url);
const update = process.env["SYNOD_DRAWINGS"] === "update";
if (update) mkdirSync(folder, { recursive: true });

/** The changes from one step to the next. */
function stepsOf(shown: Film): readonly string[] {
  const told = tell(shown.messages, shown.play.protocol, shown);
  const news = newsIn(shown.messages);
  const said = new Map<string, string>();
  const ifNew = (name: string, text: string): readonly string[] => {
    if (said.get(name) === text || text === "") return [];
    said.set(name, text);
    return [`    ${name}: ${text}`];
  };
  return shown.steps.flatMap((at) => [
    ...shown.notes.filter((note) => note.at === at).map(({ text }) => `* ${text}`),
    ...(told.get(at) ?? []).filter(({ messages }) => messages.some((index) => news.has(index))).map(({ deed }) => deed),
    ...ifNew("so", quorumsAt(shown, at)?.conclusion ?? ""),
    ...ifNew("verdict", verdictAt(shown, at).text),
  ]);
}

const textOf = (play: Play): string =>
  [`${play.protocol}/${play.scenario}`, "", ...stepsOf(film(play)), "", ""].join("\n");

const parts = chapters.flatMap(({ name, parts: all }) => all.map((part) => [name, part.name, part.link] as const));

test.each(parts)("chapter %s, %s, has the reviewed sentences", (name, part, link) => {
  const { play, beside } = readLink(link);
  const text = [play, ...(beside === undefined ? [] : [beside])].map(textOf).join("");
  const file = new URL(`${name}-${part}.txt`, folder);
  if (update) writeFileSync(file, text);
  expect(text).toBe(readFileSync(file, "utf8"));
});
