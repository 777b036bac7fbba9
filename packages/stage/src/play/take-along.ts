/**
 * Exports a play as a trace, as lines of JSON, or as a test.
 */
import type { Trace } from "../trace/trace.ts";
import type { Film } from "./film.ts";
import { writeLink } from "./link.ts";

/** The play as `drawSequence` draws it. */
export function traceOf({ play, messages, notes, outcome, summary }: Film): Trace {
  const { protocol, scenario } = play;
  const { chosen = [], learned = {}, answered = {} } = outcome ?? {};
  return { protocol, scenario, messages, notes, outcome: { summary, chosen, learned, answered } };
}

/** A line for the play with its hash, then one for each message and note, in the order of time. */
export function linesOf(film: Film, link: string): string {
  const { hash, summary, messages, notes } = film;
  const events = [
    ...notes.map((note) => ({ type: "note", ...note })),
    ...messages.map((message) => ({ type: "message", ...message })),
  ].sort((one, other) => one.at - other.at);
  const first = { type: "play", link, hash, summary };
  return [first, ...events].map((line) => `${JSON.stringify(line)}\n`).join("");
}

/** A test that repeats the play, and fails if a rule is broken. */
export function testOf({ play, title }: Film): string {
  return `import assert from "node:assert/strict";
import { test } from "node:test";
import { film, readLink } from "synod/stage";

// ${title}${play.moves.length === 0 ? "" : ", with what was done to it by hand"}.
test("no rule breaks", () => {
  const { play } = readLink(${JSON.stringify(writeLink({ play, at: 0 }))});
  assert.equal(film(play).breach?.message, undefined);
});
`;
}
