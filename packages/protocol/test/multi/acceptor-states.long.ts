/**
 * Compares the acceptor with its model, for every state and every message, with ballots and slots below, equal and
 * above.
 */
import { expect, test } from "vitest";
import { unchanged, type Address } from "../../src/internal.ts";
import { Acceptor, configurationOf, slotOf, type Learning, type Message } from "../../src/multi/internal.ts";
import { expected, newModel, type Model } from "./acceptor-model.ts";
import { accept, acceptor, chosen, heartbeat, learner, prepare, proposer, sentKind, step } from "./stage.ts";
import type { Did } from "./stage.ts";

type Event = readonly [from: Address, message: Message];

const trim = (slot: number): Message => ({ kind: "Trim", slot, memberships: unchanged });
const fromOwner = (message: Message & { readonly ballot: number }): Event => [
  proposer(((message.ballot - 1) % 3) + 1),
  message,
];

function* combinations(): Generator<readonly Event[]> {
  for (const chosenThrough of [0, 4, 5, 6]) {
    for (const byLeader of [false, true]) {
      for (const votes of [[], [2], [4], [5], [2, 4]]) {
        for (const trimmed of [0, 4, 5]) {
          for (const promised of [0, 3, 4, 5]) {
            const ballots = [...votes, ...(byLeader && chosenThrough > 0 ? [1] : [])];
            if (Math.max(0, ...ballots) > promised) continue;
            yield [
              ...(byLeader ? knownFromLeader(chosenThrough) : []),
              ...votes.map((ballot): Event => fromOwner(asAccept(ballot, 5))),
              ...(byLeader || chosenThrough === 0 ? [] : [knownFromLearner(chosenThrough)]),
              ...(trimmed > 0 ? [[learner(1), trim(trimmed)] as const] : []),
              ...(promised > 0 ? [fromOwner({ kind: "Prepare", ballot: promised, from: 1 })] : []),
            ];
          }
        }
      }
    }
  }
}

function asAccept(ballot: number, slot: number, commitPoint = 0): Message & { readonly ballot: number } {
  const message = accept(ballot, slot, `${ballot}/${slot}`, commitPoint);
  if (message.kind !== "Accept") throw new Error("expected an Accept");
  return message;
}

/** Proposals of ballot 1 for slots 1 to 6, and a heartbeat that reports the first of them as chosen. */
function knownFromLeader(through: number): readonly Event[] {
  if (through === 0) return [];
  const votes = [1, 2, 3, 4, 5, 6].map((slot) => fromOwner(asAccept(1, slot)));
  return [...votes, [proposer(1), heartbeat(1, through)]];
}

function knownFromLearner(through: number): Event {
  return [learner(1), chosen(1, ["a", "b", "c", "d", "e", "f"].slice(0, through))];
}

function* messages(): Generator<Event> {
  for (const ballot of [3, 4, 5]) {
    const owner = proposer(((ballot - 1) % 3) + 1);
    for (const slot of [4, 5, 6]) {
      yield [owner, prepare(ballot, slot)];
      for (const commitPoint of [0, 4, 5, 6]) yield fromOwner(asAccept(ballot, slot, commitPoint));
    }
    for (const commitPoint of [0, 4, 5, 6, 7]) yield [owner, heartbeat(ballot, commitPoint, 8)];
  }
  yield [proposer(2), { kind: "Probe", round: 3 }];
  for (const from of [1, 4, 5, 6, 7]) yield [learner(2), { kind: "CatchUp", from }];
  for (const sender of [learner(1), learner(2), acceptor(2), proposer(1)]) {
    for (const from of [1, 4, 5, 6, 7]) {
      for (const values of [[], ["x"], ["x", "y"]]) yield [sender, chosen(from, values)];
    }
    for (const slot of [3, 4, 5, 6]) yield [sender, trim(slot)];
  }
  yield [proposer(1), { kind: "Accepted", ballot: 4, slot: 5 }];
}

/** Questions whose answers show the whole state of an acceptor. The last one changes the state. */
const questions: readonly Event[] = [
  [proposer(2), { kind: "Probe", round: 9 }],
  ...[1, 2, 3, 4, 5, 6, 7].map((from): Event => [learner(3), { kind: "CatchUp", from }]),
  [proposer(2), heartbeat(5, 5)],
  [proposer(1), heartbeat(4, 7)],
  [proposer(1), heartbeat(7, 7)],
  [proposer(1), prepare(10, 1)],
];

function play(
  learning: Learning,
  events: readonly Event[],
): { readonly role: Acceptor; readonly dids: readonly Did[] } {
  const role = new Acceptor(configurationOf(3, { learning }), 1);
  return { role, dids: events.map(([from, message]) => step(role, from, message)) };
}

function predict(
  learning: Learning,
  events: readonly Event[],
  before = newModel,
): { readonly model: Model; readonly dids: readonly Did[] } {
  let model = before;
  const dids = events.map(([from, message]) => {
    const { did, next } = expected(model, from, message, learning === "every");
    model = next;
    return did;
  });
  return { model, dids };
}

test("every message in every state has the same effect on the acceptor and on the model", () => {
  let cases = 0;
  for (const learning of ["distinguished", "every"] as const) {
    for (const setup of combinations()) {
      const before = predict(learning, setup);
      expect(same(play(learning, setup).dids, before.dids), JSON.stringify(setup)).toBe(true);
      for (const message of messages()) {
        // Only votes depend on the choice of learners.
        if (learning === "every" && message[1].kind !== "Accept") continue;
        const { role } = play(learning, setup);
        const events = [message, ...questions];
        const dids = events.map(([from, each]) => step(role, from, each));
        const prediction = predict(learning, events, before.model);
        if (!same(dids, prediction.dids)) {
          expect(dids, JSON.stringify([...setup, message])).toEqual(prediction.dids);
        }
        cases += 1;
      }
    }
  }
  expect(cases).toBeGreaterThan(20_000);
});

/** Structural equality, a hundred times faster than an assertion. Tests assert only cases that differ. */
function same(one: readonly Did[], other: readonly Did[]): boolean {
  return JSON.stringify(one) === JSON.stringify(other);
}

test("after a restart from any prefix of the log, no answer contradicts one that was sent before", () => {
  let checks = 0;
  for (const setup of combinations()) {
    for (const message of messages()) {
      const events = [...setup, message];
      const { dids } = play("distinguished", events);
      const entries = dids.flatMap((did) => did.persist);
      for (let survived = 0; survived <= entries.length; survived++) {
        const again = new Acceptor(configurationOf(3), 1);
        for (const entry of entries.slice(0, survived)) again.restore(entry);
        checks += requireSameAnswers(again, sentBy(dids, survived));
      }
    }
  }
  expect(checks).toBeGreaterThan(100_000);
});

test("a checkpoint replaces all records without a slot, and those of trimmed slots", () => {
  for (const setup of combinations()) {
    const { role, dids } = play("distinguished", setup);
    const trimmed = Number(role.status().trimmedThrough);
    const again = new Acceptor(configurationOf(3), 1);
    for (const entry of dids.flatMap((did) => did.persist)) if (slotOf(entry) > trimmed) again.restore(entry);
    for (const entry of role.checkpoint()) again.restore(entry);
    expect(again.status(), JSON.stringify(setup)).toEqual(role.status());
    // After a restart, the own learner reports its snapshot again.
    step(again, learner(1), trim(trimmed));
    const [asked, askedAgain] = [role, again].map((each) => step(each, proposer(1), prepare(10, 1)).sendAfterPersist);
    expect(askedAgain).toEqual(asked);
  }
});

/** The answers that were sent by the time the first `survived` entries were durable. */
function sentBy(dids: readonly Did[], survived: number): readonly Message[] {
  let persisted = 0;
  return dids.flatMap(({ persist, sendAfterPersist }) => {
    persisted += persist.length;
    return persisted <= survived ? sendAfterPersist.map(({ message }) => message) : [];
  });
}

/** Returns the number of answers. @throws when the restarted acceptor contradicts one of them */
function requireSameAnswers(again: Acceptor, before: readonly Message[]): number {
  const bound = Number(again.status().ballot);
  const [promise] = sentKind(step(again, proposer(1), prepare(10, 1)), "Promised");
  if (promise === undefined) throw new Error("expected a promise");
  const reported = new Map(promise.accepted.map(({ slot, ballot }) => [slot, ballot]));
  for (const answer of before) {
    if (answer.kind !== "Promised" && answer.kind !== "Accepted") continue;
    const kept =
      answer.kind === "Promised"
        ? promise.chosenThrough >= answer.chosenThrough
        : promise.chosenThrough >= answer.slot || (reported.get(answer.slot) ?? 0) >= answer.ballot;
    if (bound < answer.ballot || !kept) expect.fail(`${JSON.stringify(answer)}, then ${JSON.stringify(promise)}`);
  }
  return before.length;
}
