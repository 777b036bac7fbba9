/**
 * Steps of a small cluster as the playground shows plays. Each step takes a unit of time.
 */
import { showAddress } from "@synod/protocol";
import { castVotes, choicesOf, digestOf, inOrderOfFlow, showFields, stepsOf, twoFacedIn } from "@synod/stage/internal";
import type { Film, Moment, Note, TracedMessage } from "@synod/stage/internal";
import { withSmallCluster } from "./clusters.ts";
import type { SmallCluster } from "./small-cluster.ts";
import { SmallRun, type Step } from "./small-run.ts";
import type { Explored } from "./step-link.ts";

type AnyMessage = { readonly kind: string };

/** @throws RangeError when there is no such cluster, or a step is impossible */
export function filmSteps({ steps, ...exploration }: Explored): Film {
  const { target } = exploration;
  const bug = target.kind === "exhibit" ? target.name : undefined;
  return withSmallCluster(exploration, (cluster) => filmOf(cluster, steps, bug));
}

function filmOf<Message extends AnyMessage, Entry extends Message, Delivery>(
  cluster: SmallCluster<Message, Entry, Delivery>,
  steps: readonly Step[],
  bug: string | undefined,
): Film {
  const { protocol } = cluster;
  const run = new SmallRun(cluster);
  const moments = [momentOf(run)];
  const notes: Note[] = [];
  for (const step of steps) {
    run.take(step);
    moments.push(momentOf(run));
    notes.push(...notesOn(step, run).map((text) => ({ at: run.steps, text })));
  }
  // The last messages have not arrived yet.
  moments.push(momentOf(run));
  const messages = messagesOf(run, cluster);
  const votes = castVotes(protocol, moments, new Map());
  const { broken } = run;
  const summary = broken === undefined ? "No rule is broken." : `A rule is broken: ${broken.rule}.`;
  const title = `${protocol}${bug === undefined ? "" : ` with ${bug}`}: ${broken?.rule ?? `${steps.length} steps`}`;
  return {
    ...{ play: { protocol, scenario: "explored", moves: [], more: 0 }, title, bug },
    cast: inOrderOfFlow(messages.flatMap(({ from, to }) => [from, to])),
    ...{ messages, notes, moments, steps: stepsOf({ messages, notes, moments }) },
    cutLinks: moments.map(() => []),
    prologue: 0,
    ...{ outcome: undefined, failure: undefined, quorums: cluster.quorums },
    ...{ votes, choices: choicesOf(votes, cluster.quorums), lies: new Set<number>() },
    twoFaced: twoFacedIn(messages),
    ...{ operations: [], isJudged: false },
    breach: broken && { at: broken.at, message: broken.rule },
    summary,
    hash: digestOf([messages, notes, [...(moments.at(-1) ?? [])]]),
  };
}

/** All messages that arrived, and the votes, which count whether they arrive or not. The others only came too late. */
function messagesOf<Message extends AnyMessage, Entry extends Message, Delivery>(
  { sent, steps }: SmallRun<Message, Entry, Delivery>,
  cluster: SmallCluster<Message, Entry, Delivery>,
): readonly TracedMessage[] {
  const parts = new Map(cluster.roles.map((role) => [role.address, role.part]));
  return sent
    .flatMap((posted) => {
      const { from, to, message, at, arrivals } = posted;
      const isVote = parts.get(to) === "learns" && cluster.votesIn(posted).length > 0;
      const shown = { from: showAddress(from), to: showAddress(to), kind: message.kind, ...showFields(message) };
      return (arrivals.length === 0 && isVote ? [steps + 1] : arrivals).map((arrives): TracedMessage => {
        const left = at === 0 ? arrives - 1 : at;
        return { ...shown, at: left, ...(arrives === left + 1 ? {} : { arrives }) };
      });
    })
    .sort((one, other) => one.at - other.at);
}

function notesOn<Message extends AnyMessage, Entry extends Message, Delivery>(
  step: Step,
  { sent }: SmallRun<Message, Entry, Delivery>,
): readonly string[] {
  const who = showAddress(step.act === "deliver" ? (sent[step.message]?.to ?? 0) : step.role);
  return [
    ...(step.act === "tick" ? [`${who} has waited long enough, and goes on by itself`] : []),
    ...(step.act === "restart" ? [`${who} fails, and starts again from its disk`] : []),
    ...(step.isDiskLost === true ? [`the disk of ${who} loses what ${who} writes now`] : []),
  ];
}

function momentOf<Message extends AnyMessage, Entry extends Message, Delivery>(
  run: SmallRun<Message, Entry, Delivery>,
): Moment {
  return new Map(
    [...run.look()].map(([who, { status, entries, learned }]) => [
      who,
      {
        state: "up",
        status,
        isLying: false,
        disk: entries.map(({ entry, isDurable }) => ({ entry: { ...showFields(entry), kind: entry.kind }, isDurable })),
        learned,
      },
    ]),
  );
}
