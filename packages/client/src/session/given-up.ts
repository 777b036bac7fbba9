/**
 * Explains why a session could not get an answer before the deadline: the last refusal, if every attempt was refused.
 */
import { MachineHalted, NoQuorum, Overloaded, Timeout, type ClientError } from "@synod/calls/internal";
import type { NoQuorum as NoQuorumMessage, Overloaded as OverloadedMessage, Redirect } from "@synod/protocol/internal";
import type { Reply } from "@synod/replica";
import { unreachableLeader } from "../base/unreachable-leader.ts";
import type { ErrorOf } from "./intake.ts";

export type HaltedReply = Extract<Reply, { readonly kind: "halted" }>;

/** The last known reason why a call has no answer. A redirect is one only if the client cannot reach that leader. */
export interface LastRefusal {
  readonly message: NoQuorumMessage | OverloadedMessage | Redirect | HaltedReply;
  readonly atMs: number;
}

/** A refusal also explains calls that begin this much later, because a call with a short deadline may get none of its own. */
const validMs = 1000;

/** The errors of commands, or of reads, that have passed their deadline at `now`. */
export function givenUp(calls: "commands" | "reads", last: LastRefusal | undefined, now: number): ErrorOf {
  return ({ alwaysRefused }, since): ClientError => {
    const refusal = last !== undefined && since - last.atMs <= validMs ? last.message : undefined;
    const afterMs = Math.round(now - since);
    const outcome = calls === "commands" ? "; the command may still take effect" : "";
    if (refusal?.kind === "halted") return new MachineHalted({ reason: refusal.reason });
    if (refusal?.kind === "Redirect") return unreachableLeader(refusal, afterMs, outcome);
    if (refusal?.kind === "NoQuorum") {
      return new NoQuorum({ reachable: refusal.reachable, needed: refusal.needed, afterMs });
    }
    if (refusal !== undefined && alwaysRefused) {
      return new Overloaded({ message: `overloaded: the leader's queue is full${outcome}`, mayTakeEffect: true });
    }
    if (calls === "commands") return new Timeout({ afterMs });
    const reason = `no answer within ${afterMs} ms to a read; check that a majority of the nodes runs, or raise deadlineMs`;
    return new Timeout({ afterMs, reason });
  };
}
