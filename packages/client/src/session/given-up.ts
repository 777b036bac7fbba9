/**
 * Explains why a session could not get an answer before the deadline: the last refusal, if every attempt was refused.
 */
import type { NoQuorum as NoQuorumMessage, Overloaded as OverloadedMessage, Redirect } from "@synod/protocol";
import type { Reply } from "@synod/machines";
import { unreachableLeader } from "../base/unreachable-leader.ts";
import { MachineHalted, NoQuorum, Overloaded, Timeout, type ClientError } from "../errors.ts";

/** The last known reason why a call has no answer. A redirect is one only if the client cannot reach that leader. */
export type LastRefusal = NoQuorumMessage | OverloadedMessage | Redirect | Extract<Reply, { readonly kind: "halted" }>;

/** @param alwaysRefused whether the call was never sent, or every attempt was refused because the leader's queue was full */
export function givenUpFor(refusal: LastRefusal | undefined, alwaysRefused: boolean, afterMs: number): ClientError {
  if (refusal?.kind === "halted") return new MachineHalted({ reason: refusal.reason });
  if (refusal?.kind === "Redirect") return unreachableLeader(refusal, afterMs);
  if (refusal?.kind === "NoQuorum") {
    return new NoQuorum({ reachable: refusal.reachable, needed: refusal.needed, afterMs });
  }
  if (refusal === undefined || !alwaysRefused) return new Timeout({ afterMs });
  const message = "overloaded: the leader's queue is full; the command may still take effect";
  return new Overloaded({ message, mayTakeEffect: true });
}
