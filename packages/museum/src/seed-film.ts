/**
 * Shows the run of a seed like a scenario in the playground: the messages that explain the violation, up to the moment
 * when the rule is broken, or the last messages. They are shown in the order of sending. The time between two of them
 * may be a microsecond or a second.
 */
import type { Film, TracedMessage } from "@synod/stage";
import { inOrderOfFlow, stepsOf, twoFacedIn, type Moment } from "@synod/stage/internal";
import { Ending, watchMessages, type RunOptions, type Violation } from "@synod/world/internal";
import { tellFault, tellViolation } from "./seed-words.ts";
import { SeenStates } from "./seen-states.ts";
import { executorOf, protocolOf, type SeedRun } from "./seeds.ts";

const mostMessages = 80;

/** @throws RangeError when there is no such run */
export function filmSeed(which: SeedRun): Film {
  return filmViolation(which, executorOf(which)(optionsOf(which)).violation);
}

function optionsOf({ seed, only, clients }: SeedRun): RunOptions {
  return { seed, ...(only === undefined ? {} : { only }), ...(clients === undefined ? {} : { clients }) };
}

/** Runs a seed again, when its violation is known, and with it the messages that matter. */
export function filmViolation(which: SeedRun, violation: Violation | undefined): Film {
  const { seed, target } = which;
  const protocol = protocolOf(target);
  const ending = new Ending(mostMessages, violation);
  const states = new SeenStates(protocol, ending.slots);
  const run = executorOf(which)({
    ...optionsOf(which),
    ...watchMessages((message) => {
      ending.take(message);
      states.take(message);
    }, ending.slots),
    lived: (...life) => {
      ending.lived(...life);
      states.lived(...life);
    },
  });
  const trace = ending.trace(run, (fault) => tellFault(fault, protocol));
  const timed = [
    ...trace.notes,
    ...(violation === undefined ? [] : [{ at: violation.at, text: "the rule is broken" }]),
  ];
  const times = [...new Set([...trace.messages, ...timed].map(({ at }) => at))].sort((one, other) => one - other);
  const unitOf = new Map(times.map((at, unit) => [at, unit]));
  const inUnits = <Event extends { readonly at: number }>(event: Event): Event => ({
    ...event,
    at: unitOf.get(event.at) ?? 0,
  });
  const names = new ValueNames();
  const messages = names.in(trace.messages.map(inUnits)) as readonly TracedMessage[];
  const cast = inOrderOfFlow(messages.flatMap(({ from, to }) => [from, to]));
  const moments: readonly Moment[] = times.map(
    (at) => new Map(cast.filter((who) => !who.startsWith("client")).map((who) => [who, names.in(states.at(who, at))])),
  );
  const notes = timed.map(inUnits);
  const bug = target.kind === "exhibit" ? target.name : undefined;
  return {
    play: { protocol, scenario: `seed-${seed}`, moves: [], more: 0 },
    title: `${protocol}${bug === undefined ? "" : ` with ${bug}`}, seed ${seed}: ${ending.words}`,
    bug,
    isExcerpt: true,
    cast,
    messages,
    notes,
    moments,
    steps: stepsOf({ messages, notes, moments }),
    cutLinks: times.map(() => []),
    prologue: 0,
    outcome: trace.outcome,
    failure: undefined,
    quorums: undefined,
    votes: [],
    choices: [],
    lies: new Set(),
    twoFaced: twoFacedIn(messages),
    operations: [],
    isJudged: false,
    breach: violation && { at: unitOf.get(violation.at) ?? 0, message: names.in(tellViolation(violation, protocol)) },
    summary: violation === undefined ? "No rule is broken." : "A rule is broken.",
    hash: run.hash,
  };
}

/** A digest and a length. In a violation, the content of the value follows, which the picture does not show. */
const digests = /\b([0-9a-f]{8}\/\d+)\b(?: \([^()]*\))?/g;

/** Short names for values: A is the first that is shown. */
class ValueNames {
  readonly #names = new Map<string, string>();

  in<Told>(told: Told): Told {
    if (typeof told === "string") return told.replace(digests, (_, digest: string) => this.#nameOf(digest)) as Told;
    if (Array.isArray(told)) return told.map((each: unknown) => this.in(each)) as Told;
    if (typeof told !== "object" || told === null) return told;
    return Object.fromEntries(Object.entries(told).map(([name, field]) => [name, this.in<unknown>(field)])) as Told;
  }

  #nameOf(digest: string): string {
    const known = this.#names.get(digest);
    if (known !== undefined) return known;
    const index = this.#names.size;
    const letter = String.fromCharCode(65 + (index % 26));
    const name = `${letter}${index < 26 ? "" : Math.floor(index / 26)}`;
    this.#names.set(digest, name);
    return name;
  }
}
