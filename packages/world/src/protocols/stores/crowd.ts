/**
 * The clients of a run of a replicated state machine: how many there are, how busy they are, and their sessions.
 */
import type { Access, ServiceMessage } from "@synod/protocol";
import { Session, type SessionOptions } from "@synod/client";
import type { CallerSurroundings, Setting } from "../../protocol.ts";
import type { Randomness } from "../../base/randomness.ts";
import type { Workload } from "../../workloads/workload.ts";
import { SessionCaller, type SessionCallerOptions } from "./session-caller.ts";

/** The largest number of clients that hold locks, use leases, or watch keys. */
const mostOtherClients = 5;

export interface Crowd {
  readonly clients: number;
  readonly thinkMicroseconds: number;
}

/** In some runs, many clients send many requests, so that several slots are undecided when a leader fails. */
export function drawCrowd(randomness: Randomness): Crowd {
  return randomness.chance(0.2)
    ? { clients: randomness.integer(4, 8), thinkMicroseconds: 3000 }
    : { clients: randomness.integer(2, 5), thinkMicroseconds: 40_000 };
}

/** Draws how many sessions replicas remember in a corner case: one for each possible client, and a few more. */
export function drawMostSessions({ randomness, locksAndWatches, leasesAndTransactions }: Setting): number {
  const { clients } = drawCrowd(randomness.stream("crowd"));
  const hasOthers = locksAndWatches !== false || leasesAndTransactions !== false;
  return clients + (hasOthers ? mostOtherClients : 0) + randomness.stream("sessions").integer(0, 3);
}

/** The session that simulated clients use: the real one, unless a museum exhibit replaces it. */
export interface CrowdOptions
  extends
    Pick<SessionCallerOptions, "workload" | "thinkMicroseconds">,
    Partial<Pick<SessionCallerOptions, "newSession" | "comesBack" | "exacting">> {
  /** How new clients use the protocol. */
  readonly access: () => Access;
  /** Whether clients read much more often than they write. */
  readonly mostlyReads?: boolean;
}

/** Creates one client after the other. No two of them write the same value. */
export function newSessionCrowd(
  options: CrowdOptions,
): (surroundings: CallerSurroundings<ServiceMessage>, askReplica?: SessionOptions["askReplica"]) => SessionCaller {
  const { access, newSession = (session) => new Session(session), comesBack = ({ move }) => move() } = options;
  const { thinkMicroseconds, exacting, mostlyReads = false } = options;
  const workload = mostlyReads ? readingOften(options.workload) : options.workload;
  let unique = 0;
  const nextUnique = (): number => (unique += 1);
  return (surroundings, askReplica) =>
    new SessionCaller({
      surroundings,
      askReplica,
      access: access(),
      workload,
      nextUnique,
      newSession,
      comesBack,
      thinkMicroseconds,
      exacting,
    });
}

/** How many times in a row a client replaces a command by a query. */
const secondThoughts = 5;

function readingOften(workload: Workload): Workload {
  return {
    ...workload,
    next(randomness, unique) {
      let operation = workload.next(randomness, unique);
      for (let count = 0; count < secondThoughts && operation.kind === "command"; count++) {
        operation = workload.next(randomness, unique);
      }
      return operation;
    },
  };
}
