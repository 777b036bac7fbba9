/**
 * Runs a play, and records each unit of time. Every view of a play uses this record. The whole scenario runs through the
 * real roles each time, with the moves of the user. This takes milliseconds, so a step back or another move is simply
 * another run.
 */
import { inOrderOfFlow } from "../trace/draw.ts";
import { scenarios } from "../scenarios/index.ts";
import { digestOf } from "../simulated/digest.ts";
import type { Note, Outcome, Scenario, TracedMessage } from "../trace/trace.ts";
import { Camera, type Breach } from "./camera.ts";
import { judgeClients, type Operation } from "./history.ts";
import { twoFacedIn, type TwoFaced } from "./two-faced.ts";
import type { Play } from "./moves.ts";
import { halfCommitted, learnedUnchosen, learnersDiffer, overwritten, twoValuesChosen } from "./rules.ts";
import { stepsOf } from "./steps.ts";
import { watch, type Moment, type QuorumSizes } from "../watching/spectator.ts";
import { castVotes, choicesOf, type TimedVote, type Choice } from "./votes.ts";

export interface Film {
  readonly play: Play;
  readonly title: string;
  /** The exhibit of the museum whose bug the roles have. */
  readonly bug: string | undefined;
  /** The roles, in the order in which messages flow. */
  readonly cast: readonly string[];
  readonly messages: readonly TracedMessage[];
  readonly notes: readonly Note[];
  /** One for each unit of time, from 0. */
  readonly moments: readonly Moment[];
  /** For each unit of time, the pairs of nodes whose link is cut, such as `1-3`. */
  readonly cutLinks: readonly (readonly string[])[];
  /** The moments at which something happens. */
  readonly steps: readonly number[];
  /** Units of time before the scenario began, which are not shown. */
  readonly prologue: number;
  /** The result of the scenario; undefined when it could not be completed. */
  readonly outcome: Outcome | undefined;
  /** The reason why the scenario could not be completed. */
  readonly failure: string | undefined;
  /** The sizes of the quorums; undefined if they change during the play. */
  readonly quorums: QuorumSizes | undefined;
  /** The votes of the acceptors, with their times. */
  readonly votes: readonly TimedVote[];
  /** The chosen values with their times, even if no role knows of them. */
  readonly choices: readonly Choice[];
  /** The indices of lying messages. */
  readonly lies: ReadonlySet<number>;
  /** Roles that sent contradicting statements to different nodes. */
  readonly twoFaced: readonly TwoFaced[];
  /** The requests of the clients, and the answers. */
  readonly operations: readonly Operation[];
  /** Whether the answers to the clients can be checked. */
  readonly isJudged: boolean;
  /** The first broken rule; undefined when all held. */
  readonly breach: Breach | undefined;
  /** How it ended, in a sentence. */
  readonly summary: string;
  /** 16 hexadecimal digits, which are equal for two plays only if all their events were the same. */
  readonly hash: string;
}

/** @throws RangeError when there is no such scenario */
export function film(play: Play): Film {
  return filmScenario(scenarioOf(play), play);
}

export function filmScenario(scenario: Pick<Scenario, "title" | "run">, play: Play): Film {
  const camera = new Camera(play.moves);
  let outcome: Outcome | undefined;
  let failure: string | undefined;
  try {
    outcome = watch(camera, () => scenario.run()).outcome;
  } catch (thrown) {
    // After the user's moves, the scenario may wait for an event that cannot happen any more. The roles continue
    // without it.
    failure = thrown instanceof Error ? thrown.message : String(thrown);
  }
  camera.goOn(play.more);
  const { messages, notes, moments, prologue, quorums, cutLinks, lies } = camera;
  const judged = judgeClients(play.protocol, messages, linesBefore(moments[0]));
  const votes = castVotes(play.protocol, moments, liarsOf(messages, lies));
  const choices = choicesOf(votes, quorums);
  // If several rules are broken at the same time, the first one in this list explains the others.
  const breaches = [
    twoValuesChosen(choices, play, prologue),
    halfCommitted(moments),
    overwritten(moments),
    camera.breach,
    learnersDiffer(moments),
    learnedUnchosen(play.protocol, moments, quorums),
    judged.breach,
  ];
  const [breach] = breaches.filter((each) => each !== undefined).sort((one, other) => one.at - other.at);
  const hash = digestOf([messages, notes, [...(moments.at(-1) ?? [])], failure ?? ""]);
  const cast = inOrderOfFlow([
    ...moments.flatMap((moment) => [...moment.keys()]),
    ...messages.flatMap(({ from, to }) => [from, to]),
  ]);
  return {
    play,
    title: scenario.title,
    bug: undefined,
    cast,
    messages,
    notes,
    moments,
    steps: stepsOf({ messages, notes, moments }),
    cutLinks,
    prologue,
    outcome,
    failure,
    quorums,
    votes,
    choices,
    lies,
    twoFaced: twoFacedIn(messages),
    operations: judged.operations,
    isJudged: judged.isJudged,
    breach,
    summary: [summaryOf(play, outcome, failure, breach), ...unknownRoles(play, cast)].join(" "),
    hash,
  };
}

/** The time of the first lie of each role. */
export function liarsOf(messages: readonly TracedMessage[], lies: ReadonlySet<number>): ReadonlyMap<string, number> {
  const inOrder = [...lies].flatMap((index) => messages[index] ?? []);
  return new Map(inOrder.toReversed().map(({ from, at }) => [from, at]));
}

/** The roles that have told a lie by the end of a unit of time. */
export function liarsAt({ messages, lies }: Pick<Film, "messages" | "lies">, unit: number): readonly string[] {
  return [...liarsOf(messages, lies)].flatMap(([who, since]) => (since <= unit ? [who] : []));
}

/** The scenario's own summary is true only if the user has made no moves. */
function summaryOf(
  { moves }: Play,
  outcome: Outcome | undefined,
  failure: string | undefined,
  breach: Breach | undefined,
): string {
  if (moves.length === 0 && outcome !== undefined) return outcome.summary;
  if (breach !== undefined) return `A rule is broken: ${breach.message}.`;
  const script = failure === undefined ? "" : ` The scenario had to end early: ${failure}.`;
  return `No rule is broken.${script}`;
}

/** A sentence for each role or node that a move names, but that is not in the play. A link may have a typing error. */
function unknownRoles({ moves }: Play, cast: readonly string[]): readonly string[] {
  const known = new Set(cast.flatMap((who) => [who, who.replace(/^.* /, "node ")]));
  const named = new Set(moves.flatMap((move) => ("who" in move ? [move.who] : [])));
  return [...named].filter((who) => !known.has(who)).map((who) => `The play has no ${who}, so its moves do nothing.`);
}

/** The lines in the journal at the beginning of the scenario, according to the learner with the most lines. */
function linesBefore(moment: Moment | undefined): readonly string[] {
  const known = [...(moment?.values() ?? [])].map(({ learned }) => learned);
  const [most = []] = known.sort((one, other) => other.length - one.length);
  return most
    .flatMap(({ value }) => value.split(" + "))
    .filter((line) => !/^(no-op|open a session|members .*)$/.test(line));
}

function scenarioOf({ protocol, scenario }: Play): Scenario {
  const found = scenarios.find((each) => each.protocol === protocol && each.name === scenario);
  if (found === undefined) throw new RangeError(`there is no scenario ${JSON.stringify(scenario)} of ${protocol}`);
  return found;
}
