/** Bugs in the way replicas remember which requests have run, and what the answers were. */
import type { Address, Value } from "@synod/protocol";
import { Replica, type ReplicaOptions, type Respond, type StateMachine } from "@synod/replica";
import { ByteReader, ByteWriter } from "@synod/wire";
import { changed, joined } from "../disks/snapshots-bytes.ts";
import type { Exhibit } from "../exhibit.ts";
import { multiWith } from "../parts/multi.ts";
import { closedBy, doneFor, openedAs, readDone, requestsOf, type FoundRequest } from "./sessions-bytes.ts";

const sessionsKeptPerNode: Exhibit = {
  name: "sessions-kept-per-node",
  title: "Each node remembers only the requests that it has received itself",
  story:
    "A server that remembers the requests it has answered makes retries safe, as long as clients retry at the same " +
    "server. After a change of leader they use another one. So the table of answered requests must be a part of the " +
    "replicated state: every replica must decide in the same way, at the same position of the log, whether a request " +
    "is new.",
  source:
    "Ongaro, Consensus: Bridging Theory and Practice (2014), §6.3; van Renesse and Altinbuken, Paxos Made Moderately Complex (2015), §2.1",
  simulation: multiWith({ replica: (options) => new ProvincialReplica(options) }),
};

/** A replica that runs a repeated request again, unless the request had reached this node before. */
class ProvincialReplica extends Replica {
  readonly #machine: StateMachine;
  readonly #node: number;
  readonly #next = new Map<number, number>();

  constructor(options: ReplicaOptions) {
    super(options);
    this.#machine = options.machine;
    this.#node = options.node;
  }

  override apply(slot: number, value: Value, respond: Respond): void {
    super.apply(slot, value, respond);
    for (const request of requestsOf(value)) {
      const next = this.#next.get(request.session) ?? 1;
      if (request.sequence >= next) this.#next.set(request.session, request.sequence + 1);
      else if (request.replyTo !== this.#node) run(this.#machine, value, request);
    }
  }
}

const sessionsForgottenOnRestart: Exhibit = {
  name: "sessions-forgotten-on-restart",
  title: "A restarted replica knows the sessions, but not which of their requests have run",
  story:
    "Clients may ask again for replies. These replies are large and change with each request, so it is tempting to " +
    "keep them only in memory. Then the number of the next request is lost as well. A client whose answer was lost in " +
    "the crash retries, and its command runs again on this replica, but on no other.",
  source: "Ongaro, Consensus: Bridging Theory and Practice (2014), §6.3",
  simulation: multiWith({ replica: (options) => new DrowsyReplica(options) }),
};

class DrowsyReplica extends Replica {
  override restore(parts: Iterable<Uint8Array>, expectedSlot?: number): void {
    const bytes = changed(joined(parts), (snapshot) => ({
      ...snapshot,
      sessions: snapshot.sessions.map((session) => ({ ...session, next: session.acknowledged, replies: [] })),
    }));
    super.restore([bytes], expectedSlot);
  }
}

const replyOfAnotherRequest: Exhibit = {
  name: "reply-of-another-request",
  title: "A repeated request is answered with the reply to the previous request",
  story:
    "Replies that are kept in a list are found by counting, and the count is wrong by one after the client has " +
    "acknowledged some of them. The request runs once, but the client gets the result of another request: an " +
    "increment returns 4 twice, or a compare-and-set reports failure although it succeeded.",
  source: "Liskov and Cowling, Viewstamped Replication Revisited (2012), §4, on the client table and its cached result",
  simulation: multiWith({ replica: (options) => new ForgettingReplica(options) }),
};

/** Answers a repeated request with the previous reply. */
class ForgettingReplica extends Replica {
  readonly #latest = new Map<
    number,
    { readonly sequence: number; readonly reply: Uint8Array; readonly before: Uint8Array }
  >();

  override apply(slot: number, value: Value, respond: Respond): void {
    super.apply(slot, value, (client, reply) => {
      const done = readDone(reply);
      respond(client, done === undefined ? reply : this.#remembered(done, reply));
    });
  }

  #remembered(done: { readonly session: number; readonly sequence: number }, reply: Uint8Array): Uint8Array {
    const latest = this.#latest.get(done.session);
    if (latest?.sequence === done.sequence) return doneFor(latest.before, done);
    this.#latest.set(done.session, { sequence: done.sequence, reply, before: latest?.reply ?? reply });
    return reply;
  }
}

const sessionNumberGivenTwice: Exhibit = {
  name: "session-number-given-twice",
  title: "Two clients get the same session",
  story:
    "Sessions need unique numbers. NebulaGraph used the current time, and gave clients that connected at the same " +
    "moment the same session. ZooKeeper shifted a signed timestamp, so from 2022 on it overwrote the part of the " +
    "number that distinguishes servers. If two clients share a session, the request of one looks like a retry of the " +
    "other's: the command is answered, but never runs.",
  source: "vesoft-inc/nebula pull request 5916 (2024); ZOOKEEPER-1622, session ids will be negative in the year 2022",
  simulation: multiWith({ replica: (options) => new SharingReplica(options) }),
};

/** Gives every second client the session of the previous one. */
class SharingReplica extends Replica {
  override apply(slot: number, value: Value, respond: Respond): void {
    super.apply(slot, value, (client, reply) =>
      respond(
        client,
        openedAs(reply, (session) => session - ((session + 1) % 2)),
      ),
    );
  }
}

const sessionsExpiredByEachNode: Exhibit = {
  name: "sessions-expired-by-each-node",
  title: "Each replica decides for itself when an idle session ends",
  story:
    "A table of sessions must not grow for ever, and each server can see when it last heard from a session. But two " +
    "servers see different times, because their clocks differ and a query reaches only one of them. One server has " +
    "dropped the session and refuses a command, while the other runs it. The log must decide when a session ends.",
  source: "Ongaro, Consensus: Bridging Theory and Practice (2014), §6.3, on when to expire sessions",
  simulation: multiWith({ replica: (options) => new ImpatientReplica(options) }),
};

const patientQueries = 25;

/** A replica that numbers requests by its own answers instead of by the log. */
class ImpatientReplica extends Replica {
  #queries = 0;

  override query(client: Address, query: Uint8Array, respond: Respond): void {
    super.query(client, query, respond);
    this.#queries += 1;
    if (this.#queries % patientQueries === 0) this.#forgetSessions();
  }

  #forgetSessions(): void {
    super.restore([changed(joined(super.snapshot()), (snapshot) => ({ ...snapshot, sessions: [] }))], this.appliedSlot);
  }
}

const closedSessionComesBack: Exhibit = {
  name: "closed-session-comes-back",
  title: "A request that arrives after its session was closed runs as the first request of a new session",
  story:
    "A closed session is removed from the table, together with its requests. If an unknown client counts as a new " +
    "one, a late copy of an old request runs again. In Apache Helix, a node registered for a ZooKeeper session that " +
    "had already ended, and was regarded as ready for 40 minutes. Requests of a session that is not open must be " +
    "refused, and session numbers must never be reused.",
  source: "apache/helix pull request 642 (2019); Ongaro, Consensus: Bridging Theory and Practice (2014), §6.3",
  simulation: multiWith({ replica: (options) => new HospitableReplica(options) }),
  options: { faults: ["departure", "duplication", "delay"] },
};

class HospitableReplica extends Replica {
  readonly #machine: StateMachine;
  readonly #closed = new Set<number>();

  constructor(options: ReplicaOptions) {
    super(options);
    this.#machine = options.machine;
  }

  override apply(slot: number, value: Value, respond: Respond): void {
    super.apply(slot, value, respond);
    for (const request of requestsOf(value)) if (this.#closed.has(request.session)) run(this.#machine, value, request);
    for (const session of closedBy(value)) this.#closed.add(session);
  }
}

/** Runs the commands of a request on a state machine, whatever its session says. */
function run(machine: StateMachine, value: Value, { start, end, count }: FoundRequest): void {
  const commands = new ByteReader(value, start, end);
  for (let i = 0; i < count; i++) machine.apply(new ByteReader(commands.bytes("command")), new ByteWriter());
}

export const sessionExhibits: readonly Exhibit[] = [
  sessionsKeptPerNode,
  sessionsForgottenOnRestart,
  sessionsExpiredByEachNode,
  replyOfAnotherRequest,
  sessionNumberGivenTwice,
  closedSessionComesBack,
];
