/**
 * Openings: messages that arrive before an exploration begins. Some known bugs break a rule only after so many steps that a search
 * from the first state takes too long. It begins with these steps then, and finds the fewest steps after them.
 */
import { addressOf, showAddress, type Address, type Ballot } from "@synod/protocol";
import type { Arrival, Posted, SmallCluster } from "./small-cluster.ts";
import { SmallRun } from "./small-run.ts";

/** Acceptors take a message of a proposer. */
export function take(kind: string, node: number, ballot: Ballot, acceptors: readonly number[]): readonly Arrival[] {
  return acceptors.map((each) => ({
    kind,
    to: addressOf("acceptor", each),
    from: addressOf("proposer", node),
    ballot,
  }));
}

/** Acceptors promise a ballot to its proposer. */
export function promise(node: number, ballot: Ballot, acceptors: readonly number[]): readonly Arrival[] {
  const to = addressOf("proposer", node);
  return acceptors.flatMap((each) => [
    ...take("Prepare", node, ballot, [each]),
    { kind: "Promised", to, from: addressOf("acceptor", each), ballot },
  ]);
}

/**
 * What happens in the opening of a cluster: messages that arrive, and ticks of roles, in this order.
 *
 * @throws RangeError when no such message was sent
 */
export function openingOf<Message extends { readonly kind: string }, Entry extends Message, Delivery>(
  cluster: SmallCluster<Message, Entry, Delivery>,
): readonly (Posted<Message> | Address)[] {
  const run = new SmallRun(cluster);
  return (cluster.opening ?? []).flatMap((arrival) => {
    if (arrival.kind === "tick") {
      run.take({ act: "tick", role: arrival.to });
      return arrival.to;
    }
    const place = run.sent.findLastIndex((sent) => isMeant(sent, arrival));
    const posted = run.sent[place];
    if (posted === undefined && arrival.isOptional === true) return [];
    if (posted === undefined) {
      const missing = `no ${arrival.kind} was sent to ${showAddress(arrival.to)}`;
      throw new RangeError(`a case cannot begin within these limits, because ${missing}: allow more ballots or slots`);
    }
    run.take({ act: "deliver", message: place });
    const { from, to, message } = posted;
    return { from, to, message };
  });
}

function isMeant({ from, to, message }: Posted<{ readonly kind: string }>, arrival: Arrival): boolean {
  const ballot = "ballot" in message ? message.ballot : undefined;
  return (
    message.kind === arrival.kind &&
    to === arrival.to &&
    from === (arrival.from ?? from) &&
    ballot === (arrival.ballot ?? ballot)
  );
}
