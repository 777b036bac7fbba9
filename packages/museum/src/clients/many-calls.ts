/** Exhibits: bugs that appear only with an unusual number of sessions or simultaneous calls. */
import type { CallOptions } from "@synod/calls/internal";
import { Session, type SessionOptions } from "@synod/client";
import type { Value } from "@synod/protocol";
import { Replica, type ReplicaOptions, type Respond } from "@synod/replica";
import type { ByteReader, ByteWriter } from "@synod/wire";
import { changed, joined, type SessionBytes } from "../disks/snapshots-bytes.ts";
import type { Exhibit } from "../exhibit.ts";
import { multiWith } from "../parts/multi.ts";

/** A replica that forgets sessions by its own rule. */
abstract class ForgetfulReplica extends Replica {
  protected readonly mostSessions: number;

  constructor({ mostSessions = Infinity, ...given }: ReplicaOptions) {
    super({ ...given, mostSessions: Infinity });
    this.mostSessions = mostSessions;
  }

  protected keep(chosen: (sessions: readonly SessionBytes[]) => readonly SessionBytes[]): void {
    if (this.sessions.size <= this.mostSessions) return;
    const change = joined(super.snapshot());
    const parts = changed(change, (snapshot) => ({ ...snapshot, sessions: chosen(snapshot.sessions) }));
    super.restore([parts], this.appliedSlot);
  }
}

const oldestSessionForgotten: Exhibit = {
  name: "oldest-session-forgotten",
  title: "When there are too many sessions, the one that was opened first is forgotten",
  story:
    "A full table must forget a session, and the first row is the easiest to find. But the session that was opened first may " +
    "belong to a service that has run for months and writes every second, while the following ones belong to processes that " +
    "ended long ago. Its next command is refused, and the service does not know whether the previous one has run.",
  source: "Ongaro, Consensus: Bridging Theory and Practice (2014), §6.3, on when to expire sessions",
  simulation: multiWith({
    replica: (given) =>
      new (class extends ForgetfulReplica {
        override apply(slot: number, value: Value, respond: Respond): void {
          super.apply(slot, value, respond);
          this.keep((sessions) => [...sessions].sort((one, other) => one.id - other.id).slice(-this.mostSessions));
        }
      })(given),
  }),
};

const newSessionForgotten: Exhibit = {
  name: "new-session-forgotten",
  title: "When there are too many sessions, a new one gets a number, but is not stored",
  story:
    "The sessions in the table may stay, so a full table accepts no more. But the next client still gets the " +
    "number of a session. Its first command is refused because no replica knows this session, so the client requests another " +
    "one, and so on, until another client closes its session. Clients that were killed never do.",
  source: "Ongaro, Consensus: Bridging Theory and Practice (2014), §6.3, on when to expire sessions",
  simulation: multiWith({
    replica: (given) =>
      new (class extends ForgetfulReplica {
        override apply(slot: number, value: Value, respond: Respond): void {
          super.apply(slot, value, respond);
          this.keep((sessions) => [...sessions].sort((one, other) => one.id - other.id).slice(0, this.mostSessions));
        }
      })(given),
  }),
};

type Submit = <Answer>(
  encode: (writer: ByteWriter) => void,
  decode: (reader: ByteReader) => Answer,
  resolve: (answer: Answer) => void,
  reject: (error: unknown) => void,
  options?: CallOptions,
) => void;

const places = 8;

const ninthCallForgotten: Exhibit = {
  name: "ninth-call-forgotten",
  title: "A client has room for eight waiting calls, and forgets the ninth",
  story:
    "Calls are answered within a millisecond, so room for eight seems to be enough. Then a program starts twenty " +
    "calls at the same time and waits for all of them. The calls without room are neither sent nor refused. A call without room " +
    "must be refused.",
  source: "Nygard, Release It! (2nd edition, 2018), §4: unbounded result sets and blocked threads",
  simulation: multiWith({
    session: (given) =>
      new (class extends Session {
        override submitCommand: Submit = (...call) => {
          if (this.outstanding < places) super.submitCommand(...call);
        };
      })(given),
  }),
};

/** The default time limit of a call, in milliseconds. */
const usualMs = 5000;

const timeLimitShared: Exhibit = {
  name: "time-limit-shared",
  title: "A client creates the signal that ends late calls only once, and uses it for all calls",
  story:
    "`AbortSignal.timeout(5000)` is called once, when the client is created, and the signal is passed to each call. Every test ends " +
    "within two seconds. In production, every call fails immediately from the sixth second on, although the cluster works.",
  source: "The documentation of AbortSignal.timeout(): the time begins when the signal is made",
  simulation: multiWith({ session: (given) => new OneLimitSession(given) }),
};

class OneLimitSession extends Session {
  readonly #now: () => number;
  readonly #until: number;

  constructor(given: SessionOptions) {
    super(given);
    this.#now = given.now;
    this.#until = given.now() + usualMs;
  }

  override submitCommand: Submit = (encode, decode, resolve, reject, given) => {
    const left = Math.max(0, this.#until - this.#now());
    const limited = given?.deadlineMs === usualMs ? { ...given, deadlineMs: left } : given;
    super.submitCommand(encode, decode, resolve, reject, limited);
  };
}

export const manyCallsExhibits: readonly Exhibit[] = [
  oldestSessionForgotten,
  newSessionForgotten,
  ninthCallForgotten,
  timeLimitShared,
];
