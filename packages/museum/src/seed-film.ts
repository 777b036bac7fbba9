/** The end of a seed's run as a film. It has the messages that explain the violation, and no states of roles. */
import { inOrderOfFlow, type Film } from "@synod/stage/internal";
import { Ending, watchMessages } from "@synod/world/internal";
import { executorOf, protocolOf, type SeedRun } from "./seeds.ts";

const mostMessages = 80;

/** Times are in microseconds. @throws RangeError when there is no such run */
export function filmSeed(which: SeedRun): Film {
  const { seed, target, only, clients } = which;
  const options = { seed, ...(only === undefined ? {} : { only }), ...(clients === undefined ? {} : { clients }) };
  const execute = executorOf(which);
  const { violation, hash } = execute(options);
  const ending = new Ending(mostMessages, violation);
  const { messages, notes, outcome } = ending.trace(execute({ ...options, ...watchMessages(ending.take) }));
  return {
    play: { protocol: protocolOf(target), scenario: `seed-${seed}`, moves: [], more: 0 },
    title: `${target.name}, seed ${seed}: ${ending.words}`,
    bug: target.kind === "exhibit" ? target.name : undefined,
    cast: inOrderOfFlow(messages.flatMap(({ from, to }) => [from, to])),
    ...{ messages, notes, outcome, hash, moments: [], steps: [], cutLinks: [], prologue: 0, failure: undefined },
    ...{ quorums: undefined, votes: [], choices: [], lies: new Set(), twoFaced: [], operations: [], isJudged: false },
    breach: violation && { at: violation.at, message: `${violation.checker}: ${violation.message}` },
    summary: violation === undefined ? "No rule is broken." : "A rule is broken.",
  };
}
