/**
 * Shows the run of a seed like a scenario in the playground: the messages that explain the violation, up to the moment
 * when the rule is broken, or the last messages. They are shown in the order of sending. The time between two of them
 * may be a microsecond or a second.
 */
import type { Film, TracedMessage } from "@synod/stage";
import { inOrderOfFlow, stepsOf, twoFacedIn, type Moment, type Shown } from "@synod/stage/internal";
import { Ending, showSeconds, watchMessages, type Run } from "@synod/world/internal";
import { SeenStates } from "./seen-states.ts";
import { executorOf, protocolOf, type SeedRun } from "./seeds.ts";

const mostMessages = 80;

/** @throws RangeError when there is no such run */
export function filmSeed(which: SeedRun): Film {
  const { seed, target, only, people } = which;
  const options = { seed, ...(only === undefined ? {} : { only }), ...(people === undefined ? {} : { people }) };
  const execute = executorOf(which);
  const protocol = protocolOf(target);
  const ending = new Ending(mostMessages, execute(options).violation);
  const states = new SeenStates(protocol);
  const { sent } = watchMessages(states.take);
  const run = execute({
    ...options,
    sent: (...message) => {
      ending.options.sent(...message);
      sent(...message);
    },
    lived: (...life) => {
      ending.options.lived(...life);
      states.lived(...life);
    },
  });
  const trace = ending.trace(run);
  const times = [...new Set([...trace.messages, ...trace.notes].map(({ at }) => at))].sort((one, other) => one - other);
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
  const notes = trace.notes.map(inUnits);
  const { violation } = run;
  const bug = target.kind === "exhibit" ? ` with ${target.name}` : "";
  return {
    play: { protocol, scenario: `seed-${seed}`, moves: [], more: 0 },
    title: `${protocol}${bug}, seed ${seed}: ${ending.words}`,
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
    breach: violation && { at: times.length - 1, message: tellViolation(violation, messages) },
    summary: trace.outcome.summary,
    hash: run.hash,
  };
}

/** The rule of each checker. Other checkers are shown by name. */
const rules: Readonly<Partial<Record<string, string>>> = {
  p2c: "P2c, a proposer must propose the newest value that its quorum has accepted",
  agreement: "no two different values may be chosen",
  linearizability: "clients must be answered as by a single copy",
  progress: "once the faults are over, all must go on",
  durability: "what a role has told must be on its disk",
};

type Violation = NonNullable<Run["violation"]>;

/** The rule first, then how it was broken, with the names that the values have in the picture. */
function tellViolation({ checker, at, message }: Violation, messages: readonly TracedMessage[]): string {
  const [, slot = "0"] = /\bslot (\d+)/.exec(message) ?? [];
  const valueIn = (ballot: string | undefined): Shown | undefined =>
    messages
      .flatMap((each) => [each, ...(Array.isArray(each["accepted"]) ? (each["accepted"] as readonly object[]) : [])])
      .map((each) => each as Readonly<Partial<Record<string, Shown>>>)
      .find((each) => String(each["ballot"]) === ballot && String(each["slot"] ?? 0) === slot && each["value"])?.[
      "value"
    ];
  const requests = "session \\d+ request \\d+(?: and session \\d+ request \\d+)*";
  const told = message
    .replace(new RegExp(`(ballot (\\d+) proposes )${requests}`), (all, start: string, ballot: string) => {
      const value = valueIn(ballot);
      return value === undefined ? all : `${start}${String(value)}`;
    })
    .replace(new RegExp(`${requests}(?= in ballot (\\d+))`, "g"), (all, ballot: string) =>
      String(valueIn(ballot) ?? all),
    );
  return `rule broken after ${showSeconds(at)}: ${rules[checker] ?? checker}. ${told.slice(0, 1).toUpperCase()}${told.slice(1)}`;
}

/** Short names for values, which a run knows by their digest and length: A is the first that is shown. */
class ValueNames {
  readonly #names = new Map<string, string>();

  in<Told>(told: Told): Told {
    if (typeof told === "string")
      return told.replace(/\b[0-9a-f]{8}\/\d+\b/g, (digest) => this.#nameOf(digest)) as Told;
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
