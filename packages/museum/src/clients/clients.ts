/**
 * Bugs of clients: wrong retries, and wrong conclusions from answers.
 */
import { Overloaded, type CallOptions } from "@synod/calls/internal";
import { Session, type SessionOptions } from "@synod/client";
import type { Address, ServiceMessage } from "@synod/protocol";
import type { ByteReader, ByteWriter } from "@synod/wire";
import type { Exhibit } from "../exhibit.ts";
import { multiWith } from "../parts/multi.ts";
import { doneFor, readDone, requestsOf } from "./sessions-bytes.ts";

const retryUnderNewNumber: Exhibit = {
  name: "retry-under-new-number",
  title: "A client that gets no answer repeats the command under a new number, and it runs twice",
  story:
    "A client cannot distinguish a lost answer from a lost request. In 2024 Jepsen found that jetcd, etcd's client " +
    "for Java, repeated writes and transactions with an unknown result, so an append could run twice. etcd's client " +
    "for Go had stopped this in 2016. A retry is safe only if the replicas recognise it, so it must keep its number " +
    "and its session.",
  source:
    "Jepsen, jetcd 0.8.2 (2024), and etcd-io/jetcd issue 1444; etcd-io/etcd pull request 6691 (2016); Ongaro, " +
    "Consensus: Bridging Theory and Practice (2014), §6.3",
  simulation: multiWith({ session: (options) => new HastySession(options) }),
};

type Settle<Answer> = (answer: Answer) => void;

const hastyMs = 300;
const patientTries = 10;

class HastySession extends Session {
  override submitCommand<Answer>(
    encode: (writer: ByteWriter) => void,
    decode: (reader: ByteReader) => Answer,
    resolve: Settle<Answer>,
    reject: Settle<unknown>,
    options?: CallOptions,
  ): void {
    const ask = (triesLeft: number): void => {
      const retry = (error: unknown): void => (triesLeft > 0 ? ask(triesLeft - 1) : reject(error));
      const given = triesLeft > 0 ? { ...options, deadlineMs: hastyMs } : options;
      super.submitCommand(encode, decode, resolve, retry, given);
    };
    ask(patientTries);
  }
}

const timeoutTakenForFailure: Exhibit = {
  name: "timeout-taken-for-failure",
  title: "After a timeout, a client says that the command had no effect",
  story:
    "A timeout tells something about the answer, but nothing about the command: it may have run, and it may still " +
    "run. Programs that treat it as a failure undo a change that happened, or promise somebody a thing that is " +
    "already taken. The maintainers of etcd had to explain this about a put in one of their own test programs.",
  source: "etcd-io/etcd issue 6584 (2016)",
  simulation: multiWith({ session: (options) => new ConfidentSession(options) }),
};

class ConfidentSession extends Session {
  override submitCommand<Answer>(
    encode: (writer: ByteWriter) => void,
    decode: (reader: ByteReader) => Answer,
    resolve: Settle<Answer>,
    reject: Settle<unknown>,
    options?: CallOptions,
  ): void {
    const failed = (): void => reject(new Overloaded({ message: "it did not run", mayTakeEffect: false }));
    super.submitCommand(encode, decode, resolve, failed, { ...options, deadlineMs: hastyMs });
  }
}

const answerTakenByPosition: Exhibit = {
  name: "answer-taken-by-position",
  title: "A client assigns each answer to the request that has waited longest",
  story:
    "If answers arrive in the order of the requests, the next answer belongs to the oldest request, until a caller " +
    "cancels its request. redis-py left the answer to a cancelled command in the connection, and gave it to the next " +
    "command, so every later command got the previous answer. In March 2023, users of ChatGPT saw titles of other " +
    "users' conversations because of this.",
  source: "redis/redis-py issues 2624 and 2665 (2023); OpenAI, March 20 ChatGPT outage (2023)",
  simulation: multiWith({ session: (options) => new OrderlySession(options) }),
};

/** A client that assigns answers to requests in the order of sending. It observes the requests as they leave. */
class OrderlySession extends Session {
  readonly #latest: { session: number; sequence: number };

  constructor(options: SessionOptions) {
    const latest = { session: 0, sequence: 0 };
    super({
      ...options,
      send(to, message) {
        if (message.kind === "Request") {
          for (const { session, sequence } of requestsOf(message.command)) Object.assign(latest, { session, sequence });
        }
        options.send(to, message);
      },
    });
    this.#latest = latest;
  }

  override post(from: Address, message: ServiceMessage): void {
    const done = message.kind === "Response" ? readDone(message.reply) : undefined;
    if (message.kind !== "Response" || done === undefined) return super.post(from, message);
    super.post(from, { ...message, reply: doneFor(message.reply, this.#latest) });
  }
}

const sessionOfAnEarlierProcess: Exhibit = {
  name: "session-of-an-earlier-process",
  title: "A restarted client uses the session of the process before it",
  story:
    "A client asks for a session and accepts the first answer. But a learner that reads its log again repeats old " +
    "answers, and the network may deliver messages late, so the answer may be for an earlier process with the same " +
    "address. The first request of the new process then has a number that was already used. It is answered from " +
    "memory, so a write is acknowledged but not stored. Synod's own client had this bug until each request for a " +
    "session contained a random number.",
  source:
    "the history of this project's own client; van Renesse and Altinbuken, Paxos Made Moderately Complex (2015), §2.1, on unique command identifiers",
  simulation: multiWith({
    comesBack: ({ address }) => address,
    session: (options) => new Session({ ...options, random: () => 0.5 }),
  }),
  options: { faults: ["departure", "duplication", "delay"], nodes: 3 },
};

export const clientExhibits: readonly Exhibit[] = [
  retryUnderNewNumber,
  timeoutTakenForFailure,
  answerTakenByPosition,
  sessionOfAnEarlierProcess,
];
