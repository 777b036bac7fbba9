/**
 * A client with a real session. It sends one request after the other, each with a deadline. With faults in its
 * behaviour, it also stops waiting early, cancels, repeats messages, leaves, and sends several requests at once. After
 * the faults, an exacting client makes many calls at once, and each must be answered in time.
 */
import { Overloaded, type ClientError } from "@synod/calls/internal";
import type { Session, SessionOptions } from "@synod/client";
import type { HostedActor } from "@synod/driver";
import { addressOf, nodeOf, type Access, type Address, type ServiceMessage } from "@synod/protocol";
import { LimitError } from "@synod/replica";
import { StoreError } from "@synod/store";
import type { Tally } from "../../base/tally.ts";
import type { Report } from "../../base/violation.ts";
import type { Caller, CallerSurroundings } from "../../protocol.ts";
import { WorkloadError, type Operation, type Workload } from "../../workloads/workload.ts";
import { drawStaleness, earlierBy } from "./stale-reads.ts";

/** The deadline of a request, and the deadline after the faults, which is longer than any run. */
const deadlineMs = 5000;
const lastDeadlineMs = 1_000_000;
/** The largest number of requests at once, in addition to the first. */
const mostBeside = 5;
/** How many calls an exacting client makes at once after the faults. */
const callsAtOnce = 20;
/** The possible delays of a repeated message, in microseconds. */
const repetitions: readonly number[] = [1000, 100_000, 1_000_000];

export interface SessionCallerOptions {
  readonly surroundings: CallerSurroundings<ServiceMessage>;
  readonly access: Access;
  readonly workload: Workload;
  /** Returns a number that is unique in the whole run. */
  readonly nextUnique: () => number;
  readonly newSession: (options: SessionOptions) => Session;
  /** The address of a client that has left and returns. */
  readonly comesBack: (surroundings: CallerSurroundings<ServiceMessage>) => Address;
  /** How the client reads from replicas, in a run in which answers may be old. */
  readonly askReplica?: SessionOptions["askReplica"];
  /** The longest pause between two requests. */
  readonly thinkMicroseconds: number;
  /** Set for an exacting client: receives the violations that it finds. */
  readonly exacting?: { readonly report: Report; readonly reached: Tally } | undefined;
}

export class SessionCaller implements Caller<ServiceMessage>, HostedActor<ServiceMessage> {
  satisfied = false;
  readonly #options: SessionCallerOptions;
  readonly #surroundings: CallerSurroundings<ServiceMessage>;
  #session: Session;
  #sessions = 0;
  /** The process numbers of the history without a running operation. */
  readonly #idle: number[] = [];
  #finishing = false;
  /** Whether its process ends without a message to anybody. */
  #isMute = false;
  #asking = false;

  constructor(options: SessionCallerOptions) {
    this.#options = options;
    this.#surroundings = options.surroundings;
    this.#session = this.#newSession(options.surroundings.address);
  }

  /** The client itself receives all messages, and passes them to its present session. */
  get resident(): HostedActor<ServiceMessage> {
    return this;
  }

  post(from: Address, message: ServiceMessage): void {
    this.#session.post(from, message);
  }

  get busy(): boolean {
    return this.#session.busy;
  }

  turn(): void {
    this.#session.turn();
  }

  tick(): void {
    this.#session.tick();
  }

  begin(): void {
    this.#session.start();
    this.#think();
  }

  finish(): void {
    this.#finishing = true;
    this.#askLast();
  }

  #newSession(address: Address): Session {
    const { randomness, wake, now } = this.#surroundings;
    this.#sessions += 1;
    return this.#options.newSession({
      client: nodeOf(address),
      access: this.#options.access,
      askReplica: this.#options.askReplica,
      send: (to, message) => this.#send(to, message),
      wake,
      now,
      ticking: () => undefined,
      random: randomness.stream("session", this.#sessions).next,
    });
  }

  #think(): void {
    const { randomness, after } = this.#surroundings;
    after(randomness.integer(0, this.#options.thinkMicroseconds), () => {
      if (!this.#finishing) this.#askSome();
    });
  }

  /** Sends one request, and perhaps more at the same time. */
  #askSome(): void {
    const { randomness, manners, struck } = this.#surroundings;
    this.#asking = true;
    this.#ask(() => {
      this.#asking = false;
      if (this.#finishing) this.#askLast();
      else this.#think();
    });
    if (randomness.chance(manners.crowding)) {
      struck("crowding");
      for (let beside = randomness.integer(1, mostBeside); beside > 0; beside--) this.#ask(() => undefined);
    }
    if (randomness.chance(manners.departure)) this.#leaveSoon();
  }

  #askLast(): void {
    if (this.#asking || this.satisfied) return;
    this.#asking = true;
    this.#ask((answered) => {
      this.#asking = false;
      const { exacting } = this.#options;
      // A node may remain cut off, so its clients cannot be exacting.
      if (answered && exacting !== undefined && this.#surroundings.throughNode === undefined)
        return this.#askMany(exacting);
      this.satisfied = answered;
      this.#askLast();
    });
  }

  /** Each of these calls has the default deadline. */
  #askMany({ report, reached }: NonNullable<SessionCallerOptions["exacting"]>): void {
    reached.count("calls-at-once");
    let waiting = callsAtOnce;
    const settled = (answered: boolean, error?: ClientError): void => {
      const isLate = !answered && (error?._tag === "Timeout" || error?._tag === "NoQuorum");
      if (isLate) report("progress", `a call failed when all was well again: ${error._tag} after ${error.afterMs} ms`);
      waiting -= 1;
      this.satisfied = waiting === 0;
    };
    for (let count = 0; count < callsAtOnce; count++) this.#ask(settled, deadlineMs);
  }

  /** Sends one request. `settled` is called with the result, or the error. */
  #ask(settled: (answered: boolean, error?: ClientError) => void, triedMs = this.#patienceMs()): void {
    const { randomness, history, throughNode } = this.#surroundings;
    const operation = this.#options.workload.next(randomness, this.#options.nextUnique());
    const { f, key, value } = operation;
    const mayBeOld = operation.kind === "query" && (this.#options.askReplica ?? throughNode) !== undefined;
    const staleMs = mayBeOld ? drawStaleness(randomness) : 0;
    const process = (staleMs === 0 ? this.#idle.pop() : undefined) ?? history.newProcess();
    const invocation = history.invoke(process, f, key, value, earlierBy(staleMs));
    this.#submit(
      operation,
      { staleMs, deadlineMs: triedMs },
      (answer) => {
        invocation.ok(answer);
        this.#idle.push(process);
        settled(true);
      },
      (error) => {
        const end = endOf(operation, error as ClientError);
        invocation[end]();
        if (end !== "info") this.#idle.push(process);
        settled(end === "refused", error as ClientError);
      },
    );
  }

  #patienceMs(): number {
    return this.#finishing ? lastDeadlineMs : deadlineMs;
  }

  #submit(
    operation: Operation,
    { staleMs, deadlineMs: triedMs }: { readonly staleMs: number; readonly deadlineMs: number },
    resolve: (answer: unknown) => void,
    reject: (error: unknown) => void,
  ): void {
    const { kind, encode, decode } = operation;
    const { randomness, manners, after, struck, throughNode: calls = this.#session } = this.#surroundings;
    const impatient = !this.#finishing && randomness.chance(manners.impatience);
    const fickle = !this.#finishing && randomness.chance(manners.fickleness);
    const canceller = fickle ? new AbortController() : undefined;
    const options = {
      deadlineMs: impatient ? randomness.integer(10, 400) : triedMs,
      ...(canceller === undefined ? {} : { signal: canceller.signal }),
    };
    if (canceller !== undefined) after(randomness.integer(0, 200_000), () => canceller.abort());
    const rejected = (error: unknown): void => {
      // An error of the workload is not a fault of the cluster, so it ends the run.
      if (error instanceof WorkloadError) throw error;
      const { _tag: tag } = error as ClientError;
      if (tag === "Cancelled") struck("fickleness");
      else if (impatient && tag !== "Closed") struck("impatience");
      reject(error);
    };
    try {
      if (kind === "command") calls.submitCommand(encode, decode, resolve, rejected, options);
      else calls.submitQuery(encode, decode, resolve, rejected, { ...options, staleMs });
    } catch (failure) {
      // The request was refused immediately, because too many others wait, or it is too large.
      if (failure instanceof LimitError) throw new WorkloadError(`workload: ${failure.message}`, { cause: failure });
      if (!(failure instanceof Overloaded)) throw failure;
      rejected(failure);
    }
  }

  /** The client leaves with unfinished requests, and returns as a new client. */
  #leaveSoon(): void {
    const { randomness, after, struck } = this.#surroundings;
    after(randomness.integer(0, 100_000), () => {
      if (this.#finishing) return;
      struck("departure");
      const left = this.#session;
      this.#session = this.#newSession(this.#options.comesBack(this.#surroundings));
      this.#session.start();
      // An exacting client does not close its session, like a process that is killed.
      this.#isMute = this.#options.exacting !== undefined && randomness.chance(0.7);
      left.close();
      this.#isMute = false;
    });
  }

  #send(to: Address, message: ServiceMessage): void {
    if (this.#isMute) return;
    const { randomness, manners, send, after, struck } = this.#surroundings;
    send(to, message);
    if (message.kind !== "Request" && message.kind !== "Read") return;
    if (!randomness.chance(manners.repetition)) return;
    struck("repetition");
    // The message is copied, because the session reuses its bytes when it repeats the request.
    const again: ServiceMessage =
      message.kind === "Request"
        ? { ...message, command: message.command.slice() }
        : { ...message, query: message.query.slice() };
    const elsewhere = this.#anyTaker();
    const session = this.#session;
    after(randomness.integer(0, randomness.pick(repetitions)), () => {
      // If the session has changed, the message would come from another address.
      if (session === this.#session) send(elsewhere, again);
    });
  }

  /** Any node that such a client may ask. */
  #anyTaker(): Address {
    const { randomness } = this.#surroundings;
    const { requests, nodes, acceptors } = this.#options.access;
    if (requests === "member") return addressOf("learner", randomness.pick(nodes));
    return requests === "acceptors" && randomness.chance(0.5)
      ? addressOf("acceptor", randomness.pick(acceptors))
      : addressOf("proposer", randomness.pick(nodes));
  }
}

/** How an operation without an answer has ended, in the terms of the history. */
function endOf({ kind }: Operation, error: ClientError): "refused" | "fail" | "info" {
  // Whether the store is full depends on all its keys, so the history of one key cannot explain that.
  if (error instanceof StoreError && error.reason === "noSpace") return "fail";
  const { outcome } = error._tag === "CommandRefused" ? error : {};
  if (outcome === "refused") return "refused";
  const refusedAtOnce = error._tag === "Overloaded" && !error.mayTakeEffect;
  return kind === "query" || refusedAtOnce || outcome === "not-run" ? "fail" : "info";
}
