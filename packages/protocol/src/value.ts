/** Values, and the rule that determines which value a proposer may propose. */
import { noBallot, type Ballot } from "./ballot.ts";

/** The bytes that are chosen. Roles carry them and never read them. An empty value is a no-op. */
export type Value = Uint8Array;

export const noOp: Value = new Uint8Array(0);

/**
 * The last proposal that an acceptor accepted, as the acceptor reports it. The ballot is 0 when it has accepted none.
 */
export interface Proposal {
  readonly ballot: Ballot;
  readonly value: Value;
}

/**
 * The value that rule P2c allows a proposer to propose (*Paxos Made Simple* §2.2): the value of the highest-numbered
 * proposal that a phase 1 quorum reported, or `wanted` when the quorum reported none. `reported` must contain the
 * answers of at least one whole quorum to one Prepare, for one slot.
 */
export function valueToPropose(reported: Iterable<Proposal>, wanted: Value): Value {
  let highest: Proposal = { ballot: noBallot, value: wanted };
  for (const proposal of reported) {
    if (proposal.ballot > highest.ballot) highest = proposal;
  }
  return highest.value;
}

/** Whether two values have the same bytes. */
export function sameValue(one: Value, other: Value): boolean {
  if (one === other) return true;
  if (one.length !== other.length) return false;
  for (let at = 0; at < one.length; at++) if (one[at] !== other[at]) return false;
  return true;
}
