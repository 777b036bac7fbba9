/** A simple model of the acceptor's rules: an immutable state, and a table with the result of each message. */
import { unchanged, type Envelope } from "../../src/internal.ts";
import type { Chosen, Entry, Message } from "../../src/multi/index.ts";
import { acceptor, learner, nothing, type Did } from "./stage.ts";

export interface Vote {
  readonly ballot: number;
  readonly value: Uint8Array;
}

export interface Model {
  readonly promised: number;
  /** The last slot that the last durable promise reports as chosen. */
  readonly recorded: number;
  readonly log: ReadonlyMap<number, Vote>;
  readonly trimmed: number;
  readonly chosen: number;
  /** The ballot and commit point of the newest leader. */
  readonly leader: { readonly ballot: number; readonly commit: number };
  readonly silent: boolean;
}

export const newModel: Model = {
  promised: 0,
  recorded: 0,
  log: new Map(),
  trimmed: 0,
  chosen: 0,
  leader: { ballot: 0, commit: 0 },
  silent: true,
};

export interface Expected {
  readonly did: Did;
  readonly next: Model;
}

const ownNode = 1;

/** The first open slots count as chosen if a leader reports them as chosen and the votes are of its ballot. */
function provedBy(model: Model): Model {
  const { ballot, commit } = model.leader;
  const first = model.chosen + 1;
  if (first > commit || model.log.get(first)?.ballot !== ballot) return model;
  return provedBy({ ...model, chosen: first });
}

function hearing(model: Model, ballot: number, commit: number): Model {
  if (ballot < model.leader.ballot) return model;
  const newer = ballot > model.leader.ballot;
  return provedBy({ ...model, leader: { ballot, commit: newer ? commit : Math.max(commit, model.leader.commit) } });
}

/** The messages that report values newly known to be chosen to the learner of this node, if another node leads. */
function learned(before: Model, after: Model, ballot: number, everyLearner: boolean): Envelope<Message>[] {
  if (everyLearner || ((ballot - 1) % 3) + 1 === ownNode) return [];
  return [...after.log]
    .filter(([slot]) => slot > before.chosen && slot <= after.chosen)
    .sort(([a], [b]) => a - b)
    .map(([slot, { value }]) => ({ to: learner(ownNode), message: { kind: "Learned", slot, value }, mayWait: true }));
}

/** A promise is recorded if it is new, or reports more chosen slots than the last record. */
function promising(model: Model, ballot: number): { readonly next: Model; readonly persist: readonly Entry[] } {
  if (ballot === model.promised && model.chosen <= model.recorded) return { next: model, persist: [] };
  const next = { ...model, promised: ballot, recorded: model.chosen };
  return { next, persist: [{ kind: "Prepare", ballot, from: model.chosen + 1 }] };
}

function mended(model: Model, { from, values }: Chosen): Model {
  const log = new Map(model.log);
  let { chosen } = model;
  values.forEach(({ value }, index) => {
    if (from + index !== chosen + 1) return;
    chosen += 1;
    log.set(chosen, { ballot: log.get(chosen)?.ballot ?? 0, value });
  });
  return provedBy({ ...model, log, chosen });
}

/** The values from a slot on, as long as they are known to be chosen. The newest leader proves that for its own proposals. */
function page({ log, chosen, leader, trimmed }: Model, from: number): Chosen {
  const values: { readonly value: Uint8Array }[] = [];
  for (let slot = from; ; slot++) {
    const vote = log.get(slot);
    const isProved = vote?.ballot === leader.ballot && slot <= leader.commit;
    if (vote === undefined || (slot > chosen && !isProved)) break;
    values.push({ value: vote.value });
  }
  return { kind: "Chosen", from, values, trimmedThrough: trimmed };
}

/** The output and next state of the acceptor on node 1 of three after a message from `from`. */
export function expected(model: Model, from: number, message: Message, everyLearner: boolean): Expected {
  const idle: Expected = { did: nothing, next: model };
  const toSender = (answer: Message, mayWait = false): Envelope<Message>[] => [
    { to: from, message: answer, ...(mayWait && { mayWait }) },
  ];
  const asks = message.kind === "Prepare" || message.kind === "Accept" || message.kind === "Heartbeat";
  if (asks && message.ballot < model.promised) {
    const rejected: Message = { kind: "Rejected", ballot: message.ballot, promised: model.promised };
    return { did: { ...nothing, send: toSender(rejected) }, next: model };
  }
  switch (message.kind) {
    case "Prepare": {
      const { next, persist } = promising(model, message.ballot);
      const open = [...model.log].filter(([slot]) => slot >= message.from && slot > model.chosen);
      const accepted = open.sort(([a], [b]) => a - b).map(([slot, vote]) => ({ slot, ...vote }));
      const { ballot } = message;
      const answer: Message = {
        ...message,
        kind: "Promised",
        ballot,
        chosenThrough: model.chosen,
        accepted,
        next: 0,
        memberships: unchanged,
        missingThrough: 0,
      };
      return { did: { ...nothing, persist, sendAfterPersist: toSender(answer) }, next: { ...next, silent: false } };
    }
    case "Accept": {
      const { ballot, slot, commitPoint, value } = message;
      const vote: Message = { kind: "Accepted", ballot, slot };
      if (slot <= model.trimmed) {
        const { next, persist } = promising(model, ballot);
        return { did: { ...nothing, persist, sendAfterPersist: toSender(vote) }, next: { ...next, silent: false } };
      }
      const before = model.log.get(slot);
      const kept = before !== undefined && slot <= model.chosen ? before.value : value;
      const log = new Map([...model.log, [slot, { ballot, value: kept }]]);
      const next = hearing({ ...model, promised: ballot, log, silent: false }, ballot, commitPoint);
      return {
        did: {
          ...nothing,
          send: learned(model, next, ballot, everyLearner),
          persist: before?.ballot === ballot ? [] : [message],
          sendAfterPersist: [
            ...toSender(vote, true),
            ...(before?.ballot === ballot || !everyLearner
              ? []
              : [
                  {
                    to: learner(ownNode),
                    message: { kind: "AcceptedValue", ballot, slot, commitPoint, value } as const,
                  },
                ]),
            ...(everyLearner ? [2, 3] : []).map((node) => ({ to: learner(node), message: vote })),
          ],
        },
        next,
      };
    }
    case "Heartbeat": {
      const { ballot, round, commitPoint } = message;
      const next = hearing({ ...model, silent: false }, ballot, commitPoint);
      const answer: Message = { kind: "HeartbeatAck", ballot, round, chosenThrough: next.chosen, missingThrough: 0 };
      return {
        did: { ...nothing, send: [...learned(model, next, ballot, everyLearner), ...toSender(answer, true)] },
        next,
      };
    }
    case "Probe": {
      const { promised, silent } = model;
      // The reported slots must be durable, as with a promise.
      const { next, persist } = promising(model, promised);
      const answer: Message = {
        kind: "ProbeReply",
        round: message.round,
        promised: Math.max(promised, model.leader.ballot),
        leaderSilent: silent,
        chosenThrough: model.chosen,
        memberships: unchanged,
      };
      return { did: { ...nothing, persist, sendAfterPersist: toSender(answer) }, next };
    }
    case "CatchUp":
      return { did: { ...nothing, send: toSender(page(model, message.from)) }, next: model };
    case "Chosen": {
      const trusted = [learner(ownNode), acceptor(2), acceptor(3)].includes(from);
      const last = message.from + message.values.length - 1;
      const fits = trusted && message.from <= model.chosen + 1 && last > model.chosen;
      const next = fits ? mended(model, message) : model;
      const following = page(next, last + 1);
      const send = from === learner(ownNode) && following.values.length > 0 ? toSender(following) : [];
      return { did: { ...nothing, send, persist: fits ? [message] : [] }, next };
    }
    case "Trim": {
      const { slot } = message;
      if (from !== learner(ownNode) || slot <= model.trimmed) return idle;
      const log = new Map([...model.log].filter(([each]) => each > slot));
      const next = provedBy({ ...model, log, trimmed: slot, chosen: Math.max(model.chosen, slot) });
      return { did: { ...nothing, persist: [message], trimThrough: slot }, next };
    }
    default:
      return idle;
  }
}
