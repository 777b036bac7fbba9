import { Timeout } from "@synod/calls/internal";
import type { Redirect } from "@synod/protocol/internal";

/** The error of a call that was redirected to a node to which the client has no connection. Nodes do not forward requests. */
export function unreachableLeader(
  { leader }: Redirect,
  afterMs: number,
  outcome = "; the command may still take effect",
): Timeout {
  const reason =
    `no answer within ${afterMs} ms: node ${leader} was named as the leader, but this client has no connection to it; ` +
    `check that it reaches every address that \`synod members\` shows${outcome}`;
  return new Timeout({ afterMs, reason });
}
