/**
 * Explains why messages were given up at their deadline without being sent. No member delivers them.
 */
import { NoQuorum, Overloaded, Timeout, type ClientError } from "@synod/calls/internal";
import type { NoQuorum as NoQuorumMessage, Overloaded as OverloadedMessage, Redirect } from "@synod/protocol/internal";

/** The reason why a member cannot send: its refusal, or its absence. */
export type Hindrance = Redirect | OverloadedMessage | NoQuorumMessage | { readonly kind: "Down" };

/** @param hindrance the last reason; undefined when the member has not answered earlier messages */
export function notSentFor(node: number, hindrance: Hindrance | undefined, afterMs: number): ClientError {
  const unsent = `nothing was sent within ${afterMs} ms`;
  switch (hindrance?.kind) {
    case "NoQuorum":
      return new NoQuorum({ reachable: hindrance.reachable, needed: hindrance.needed, afterMs });
    case "Overloaded": {
      const message = `overloaded: node ${node} has too much to send, and ${unsent}; try again later`;
      return new Overloaded({ message, mayTakeEffect: false });
    }
    case "Down":
      return new Timeout({ afterMs, reason: `node ${node} is down, or cannot be reached, and ${unsent}; restart it` });
    case "Redirect":
      return new Timeout({
        afterMs,
        reason: `node ${node} has not joined the others yet, and ${unsent}; try again later`,
      });
    case undefined:
      return new Timeout({
        afterMs,
        reason: `node ${node} is busy with earlier messages, and ${unsent}; try again later`,
      });
  }
}
