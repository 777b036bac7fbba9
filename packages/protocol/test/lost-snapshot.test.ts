/**
 * An acceptor has dropped a part of its log because of a snapshot that was damaged later. Perhaps no other node knows
 * the values in it to be chosen. If a leader learned from this acceptor that those slots are chosen, it would not
 * finish them, and all learners would wait for ever.
 */
import { expect, test } from "vitest";
import * as fast from "../src/fast/index.ts";
import * as generalized from "../src/generalized/index.ts";
import { addressOf, newOutput } from "../src/index.ts";

const trim = { kind: "Trim", slot: 6 } as const;
const prepare = (ballot: number) => ({ kind: "Prepare", ballot, from: 1 }) as const;
const heartbeat = (ballot: number) => ({ kind: "Heartbeat", ballot, commitPoint: 6 }) as const;
const learner = addressOf("learner", 1);
const leader = addressOf("proposer", 1);

/** Returns a function that sends a message to a restarted acceptor. Ballots 5 and 9 belong to proposer 1 in both protocols. */
function restarted(protocol: "fast" | "generalized") {
  const configuration = { fast, generalized }[protocol].configurationOf(4);
  const role =
    protocol === "fast"
      ? new fast.Acceptor(configuration as fast.Configuration, 1)
      : new generalized.Acceptor(configuration as generalized.Configuration, 1);
  role.restore(trim);
  return (from: number, message: typeof trim | ReturnType<typeof prepare> | ReturnType<typeof heartbeat>) => {
    const out = newOutput<never, never, never>();
    // Both protocols have these messages.
    role.step(from, message as fast.Message & generalized.Message, out);
    return [...out.send, ...out.sendAfterPersist] as readonly { readonly to: number; readonly message: unknown }[];
  };
}

test.each(["fast", "generalized"] as const)(
  "%s: the acceptor promises nothing until another node has them",
  (protocol) => {
    const promised = [expect.objectContaining({ message: expect.objectContaining({ kind: "Promised" }) })];
    const forgetful = restarted(protocol);
    expect(forgetful(leader, prepare(5))).toEqual([{ to: learner, message: { kind: "CatchUp", from: 6 } }]);
    forgetful(leader, heartbeat(5));
    expect(forgetful(leader, prepare(5))).toEqual(promised);
    const whole = restarted(protocol);
    whole(learner, trim);
    expect(whole(leader, prepare(5))).toEqual(promised);
  },
);
