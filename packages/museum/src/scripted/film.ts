/** Runs the script of an exhibit through the real roles, with the bug or without it. */
import { filmScenario, learnedUnchosen, learnersDiffer, stepsOf, twoValuesChosen } from "@synod/stage/internal";
import type { Breach, Film, ReplacedParts, Trace, TracedMessage } from "@synod/stage/internal";
import type { Exhibit } from "../exhibit.ts";
import { Director } from "./director.ts";
import type { ExhibitLink } from "./link.ts";
import type { Script } from "./script.ts";
import { scriptOf } from "./scripts.ts";

export interface ScriptedRun {
  /** With the bug, it ends at the harm, which is its `breach`. */
  readonly film: Film;
  /** The indexes of the messages that show the bug or its harm. */
  readonly pointed: ReadonlySet<number>;
  /** When the bug shows, and a sentence about it; undefined for the correct code. */
  readonly mistake: { readonly at: number; readonly text: string } | undefined;
}

interface Harm {
  readonly find: (film: Film) => Breach | undefined;
  /** Whether a message that leaves at the time of the violation shows it. */
  readonly shows: (message: TracedMessage, breach: Breach) => boolean;
}

const harms: Readonly<Record<Script["harm"], Harm>> = {
  "two values are chosen": {
    find: ({ choices, play, prologue }) => twoValuesChosen(choices, play, prologue),
    shows: ({ kind, slot }, breach) => kind === "Accepted" && slot === breach.slot,
  },
  "learners differ": { find: ({ moments }) => learnersDiffer(moments), shows: ({ kind }) => kind === "Response" },
  "a value is learned that is not chosen": {
    find: ({ play, moments, quorums }) => learnedUnchosen(play.protocol, moments, quorums),
    shows: ({ kind }) => kind === "Response",
  },
  // The run ends while the answer is on its way, so that it is in the picture.
  "a read is stale": {
    find: ({ breach }) => breach && { ...breach, at: breach.at - 1 },
    shows: ({ kind }) => kind === "Response",
  },
};

/** @throws RangeError when the exhibit has no script */
export function filmExhibit({ exhibit, hasBug }: ExhibitLink): ScriptedRun {
  const { name } = exhibit;
  const script = scriptOf(name);
  if (script === undefined) throw new RangeError(`${name} has no script: npx synod museum ${name} finds it in a seed`);
  const whole = filmOf(script, exhibit.title, hasBug ? partsOf(exhibit) : {});
  if (!hasBug) {
    const summary = `With the correct code, the same events break ${whole.breach === undefined ? "no" : "a"} rule.`;
    return { film: { ...until(whole, Infinity), summary }, pointed: new Set(), mistake: undefined };
  }
  const harm = harms[script.harm];
  const breach = harm.find(whole);
  if (breach === undefined) throw new Error(`the script of ${name} does not end as it says: ${script.harm}`);
  const film = { ...until(whole, breach.at), bug: name, breach, summary: script.lesson };
  const { text, ...fields } = script.mistake;
  const isMistake = (message: TracedMessage): boolean =>
    Object.entries(fields).every(([field, value]) => message[field] === value);
  const at = film.messages.findLast(isMistake)?.at;
  if (at === undefined) throw new Error(`in the script of ${name}, ${fields.from} sends no ${fields.kind}`);
  const isPointed = (message: TracedMessage): boolean =>
    message.lost === undefined &&
    ((message.at === at && isMistake(message)) || (message.at === breach.at && harm.shows(message, breach)));
  const pointed = new Set(film.messages.flatMap((message, index) => (isPointed(message) ? [index] : [])));
  return { film, pointed, mistake: { at, text } };
}

function partsOf({ name, simulation }: Exhibit): ReplacedParts {
  if (simulation.name === "multi" && "replaced" in simulation) return simulation.replaced as ReplacedParts;
  throw new Error(`${name} replaces no part of multi`);
}

function filmOf({ name, settings, events }: Script, title: string, replaced: ReplacedParts): Film {
  let director: Director | undefined;
  const run = (): Trace => {
    director = new Director({ ...settings, replaced });
    events(director);
    return director.trace(name);
  };
  const film = filmScenario({ title, run }, { protocol: "multi", scenario: name, moves: [], more: 0 });
  if (film.failure !== undefined) throw new Error(`the script of ${name} has failed: ${film.failure}`);
  return { ...film, messages: film.messages.filter((message) => director?.isShown(message)) };
}

/** The film up to a time, without the roles that have no part in it. */
function until(film: Film, end: number): Film {
  const messages = film.messages.filter(({ at }) => at <= end);
  const notes = film.notes.filter(({ at }) => at <= end);
  const moments = film.moments.slice(0, end + 1);
  const active = new Set(messages.flatMap(({ from, to }) => [from, to]));
  const cast = film.cast.filter((who) => who.startsWith("acceptor") || active.has(who));
  return { ...film, messages, notes, moments, cast, steps: stepsOf({ messages, notes, moments }) };
}
