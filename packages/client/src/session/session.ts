/**
 * A client's session with the replicated state machine. It batches the calls of a turn, keeps requests in order,
 * repeats unanswered ones, follows the leader, and ensures that each command runs once.
 *
 * Commands take effect in the order of the calls. By default, a query sees every command that was answered before it.
 */
import { promiseForCaller, type CallOptions, type WithAnySignal, Closed, SessionExpired } from "@synod/calls/internal";
import type { HostedActor } from "@synod/driver";
import {
  addressOf,
  limits,
  nodeOf,
  type Address,
  type NoQuorum as NoQuorumMessage,
  type Overloaded as OverloadedMessage,
  type Random,
  type Request,
  type ServiceMessage,
} from "@synod/protocol";
import { anyAgeMs, type Redirect } from "@synod/protocol/internal";
import { addressRequest, numberRead, QueryWriter, ReplyReader, RequestWriter, type Reply } from "@synod/replica";
import { encodeRead } from "@synod/replica/internal";
import { DecodeError, type ByteReader, type ByteWriter } from "@synod/wire";
import { Abandoned } from "./abandoned.ts";
import { givenUp, type HaltedReply, type LastRefusal } from "./given-up.ts";
import { Intake, type Batch } from "./intake.ts";
import {
  awaitAnswer,
  isAwaited,
  OpenSession,
  Outstanding,
  stamp,
  type Registering,
  type Retried,
} from "./outstanding.ts";
import { Pipelines } from "./pipelines.ts";
import { Queries, readsUnderWay, type Asking } from "./queries.ts";
import type { SessionCounters, SessionOptions } from "./session-options.ts";
import { Target } from "./target.ts";

export class Session implements HostedActor<ServiceMessage> {
  readonly #options: SessionOptions;
  readonly #random: Random;
  readonly #target: Target;
  readonly #address: Address;

  #session: OpenSession | undefined;
  /** Random, so that this client ignores answers to an earlier process that had the same address. */
  #nonce = 0;
  #tickets: number;
  readonly #commands: Intake;
  readonly #queries: Queries;
  readonly #intakes: readonly Intake[];
  readonly #sent: Outstanding;
  readonly #abandoned: Abandoned;
  readonly #pipelines: Pipelines | undefined;
  readonly #replies = new ReplyReader();
  #started = false;
  #closed = false;
  /** Called when the closing client has nothing left to send. */
  #left: () => void = () => undefined;
  /** Why the last refused batch was refused. */
  #refusal: LastRefusal | undefined;
  /** Nodes whose replicas have halted, since the last answer. */
  readonly #halted = new Set<number>();
  readonly counters: SessionCounters = { malformedReplies: 0 };

  constructor(options: SessionOptions) {
    this.#options = options;
    this.#random = options.random ?? Math.random;
    // Starts at a random number, because answers to an earlier process with the same client number may still arrive.
    this.#tickets = Math.floor(this.#random() * 2 ** 52);
    this.#address = addressOf("client", options.client);
    this.#target = new Target(options.access, this.#random, options.learner, options.replica);
    this.#sent = new Outstanding(options.access, options.askReplica !== undefined);
    this.#abandoned = new Abandoned(this.#sent);
    this.#pipelines = options.access.isPipelined === true ? new Pipelines() : undefined;
    const hurry = (): void => void (this.#sent.isHurried = true);
    const rules = { wake: options.wake, hurry, requestBytes: options.access.requestBytes };
    this.#commands = new Intake(RequestWriter, { ...rules, refusal: options.commandRefusal });
    this.#queries = new Queries(rules);
    this.#intakes = [this.#commands, ...this.#queries.intakes];
  }

  /** The paths to the cluster are open, so waiting calls are sent. */
  start(): void {
    this.#started = true;
    this.#commands.wake();
  }

  /** Makes this a session for the calls of machines, whose executor is on the leader's node. */
  stayAtLeader(): this {
    this.#target.staysAtLeader = true;
    return this;
  }

  /** The number of unanswered calls. */
  get outstanding(): number {
    return this.#commands.waiting.open + this.#queries.waiting.open;
  }

  /** Sends a command, which runs once or fails with a ClientError. `encode` writes it, and `decode` reads its answer. */
  command<Answer>(
    encode: (writer: ByteWriter) => void,
    decode: (reader: ByteReader) => Answer,
    options?: CallOptions,
  ): Promise<Answer> {
    return promiseForCaller((resolve, reject) => void this.#commands.submit(encode, decode, resolve, reject, options));
  }

  /** Sends a query, which does not write to the log. It is linearizable unless `staleMs` is set. */
  query<Answer>(
    encode: (writer: ByteWriter) => void,
    decode: (reader: ByteReader) => Answer,
    options?: Asking,
  ): Promise<Answer> {
    return promiseForCaller((resolve, reject) => this.#queries.submit(encode, decode, resolve, reject, options));
  }

  /**
   * Like `command`, but with callbacks, called as soon as it is settled. Throws when it is refused at once.
   */
  submitCommand<Answer>(
    encode: (writer: ByteWriter) => void,
    decode: (reader: ByteReader) => Answer,
    resolve: (answer: Answer) => void,
    reject: (error: unknown) => void,
    options?: WithAnySignal<CallOptions>,
  ): void {
    this.#commands.submit(encode, decode, resolve, reject, options);
  }

  /** `query` without a promise. */
  submitQuery<Answer>(
    encode: (writer: ByteWriter) => void,
    decode: (reader: ByteReader) => Answer,
    resolve: (answer: Answer) => void,
    reject: (error: unknown) => void,
    options?: WithAnySignal<Asking>,
  ): void {
    this.#queries.submit(encode, decode, resolve, reject, options);
  }

  /** Answers the waiting calls at once, so that the calls which their callers make next are sent in the same turn. */
  post(from: Address, message: ServiceMessage): void {
    switch (message.kind) {
      case "Response":
        return this.#reply(from, message.reply);
      case "Redirect":
        this.#abandoned.forget({ atReplica: false });
        return this.#redirected(from, message);
      case "NoQuorum":
      case "Overloaded":
        this.#abandoned.forget({ atReplica: false });
        return this.#refused(from, message);
      default:
        return;
    }
  }

  get busy(): boolean {
    return this.#intakes.some(({ called }) => called);
  }

  turn(): void {
    const now = this.#options.now();
    for (const intake of this.#intakes) if (intake.called) intake.turned(now);
    this.#flush(now);
    this.#pace();
  }

  tick(readUntil?: number): void {
    const now = this.#options.now();
    this.#expire(readUntil ?? now);
    if (this.#target.tick(now)) this.#retryAllSoon(now);
    this.#sendLateAgain(now, readUntil);
    this.#flush(now);
    this.#sent.isHurried = [this.#commands, this.#queries, this.#sent].some((each) => each.isDueSoon(now));
    this.#pace();
  }

  /**
   * Fails all unanswered calls, and asks the replicas to forget the session.
   *
   * @param left called when they have answered or taken too long; until then, the session needs turns and ticks
   */
  close(left: () => void = () => undefined): void {
    if (this.#closed) return;
    const now = this.#options.now();
    // A cancelled wait for a lock or barrier removes its key in the background. That command must still leave.
    if (this.#commands.isWaiting && this.#session?.isIdle(now) === false) this.#flush(now);
    this.#closed = true;
    this.#left = left;
    const { requests, reads } = this.#sent;
    this.#sent.opensInVain(now);
    if (this.#session !== undefined) this.#end(this.#session.number, now);
    this.#commands.close();
    this.#queries.close();
    for (const batch of [...requests.values(), ...reads.values()]) batch.failAll(() => new Closed());
    requests.clear();
    reads.clear();
    this.#abandoned.attempt = undefined;
    this.#pace();
  }

  /** Requests ticks while calls wait. */
  #pace(): void {
    const { isRegistering } = this.#sent;
    const { outstanding } = this;
    const isIdle = outstanding === this.#sent.longPolls;
    this.#options.ticking(isRegistering || outstanding > 0, !isRegistering && !this.#sent.isHurried, isIdle);
    if (!this.#closed || isRegistering) return;
    const left = this.#left;
    this.#left = () => undefined;
    left();
  }

  /** Sends the calls that may be sent now. */
  #flush(now: number): void {
    if (this.#closed || !this.#started) return;
    if (this.#abandoned.attempt !== undefined) this.#checkAbandoned(now);
    if (!this.#queries.isEmpty) this.#flushQueries(now);
    const { requests, opening } = this.#sent;
    const session = this.#session;
    if (session === undefined || (requests.size === 0 && session.isIdle(now))) {
      if (!this.#commands.isWaiting) return;
      if (session !== undefined) this.#end(session.number, now);
      this.#session = undefined;
      if (opening === undefined) this.#open(now);
      return;
    }
    while (requests.size < this.#options.access.requestsUnderWay || this.#pipelines?.hasRoomBeside(requests) === true) {
      // The reply to the oldest request may be lost, and later requests must not make the replicas forget it.
      if (requests.has(session.asked + 1 - limits.sessionRequests)) break;
      const batch = this.#commands.take(now);
      if (batch === undefined) break;
      session.asked += 1;
      batch.sequence = session.asked;
      batch.sentAt = now;
      requests.set(batch.sequence, batch);
      this.#sendCommands(batch, session.number, now);
    }
  }

  #flushQueries(now: number): void {
    const maxReads = Math.max(this.#options.access.readsUnderWay ?? readsUnderWay, this.#pipelines?.reads.depth ?? 0);
    const next = (): Batch | undefined => {
      const { questions, staleQuestions } = this.#sent;
      if (this.#options.askReplica === undefined) return this.#queries.take(now, questions < maxReads);
      // A replica answers stale reads without a majority, so they must not wait behind reads that need one.
      return this.#queries.take(now, questions - staleQuestions < maxReads, staleQuestions < maxReads);
    };
    for (let batch = next(); batch !== undefined; batch = next()) this.#sendQueries(batch, now);
  }

  #open(now: number): void {
    this.#nonce = Math.floor(this.#random() * Number.MAX_SAFE_INTEGER);
    this.#register(this.#sent.opens(this.#nonce, now), now);
  }

  /** Asks the replicas to forget a session that is no longer needed. */
  #end(session: number, now: number): void {
    this.#register(this.#sent.closes(session, now), now);
  }

  #register(registering: Registering, now: number): void {
    stamp(registering, ++this.#tickets, now, 0);
    registering.learner = this.#target.replyTo;
    this.#request(registering, registering.encode({ client: this.#address, replyTo: registering.learner }));
  }

  #sendCommands(batch: Batch, session: number, now: number): void {
    const { sequence, bytes: command } = batch;
    // The first empty read may arrive together with the request, before the leader proposes it. So only a second one shows a loss.
    batch.emptyReadsLeft = 2;
    stamp(batch, ++this.#tickets, now, this.#sent.needsEmptyRead(batch) ? 0 : command.length);
    const [acknowledged = sequence] = this.#sent.requests.keys();
    const { replyTo, proposer } = this.#target;
    batch.learner = replyTo;
    batch.proposer = proposer;
    batch.emptyRead = batch.ticket;
    addressRequest(command, { client: this.#address, replyTo, session, sequence, acknowledged });
    this.#request(batch, command);
  }

  /**
   * A late request may only wait behind others, and a copy would delay them all further. So a read without queries is sent in its
   * place. It finds the leader as the request would, and is answered after all requests that the leader has proposed.
   */
  #sendEmptyRead(batch: Batch, now: number): void {
    awaitAnswer(batch, now, 0);
    const { proposer, learner } = this.#target;
    batch.learner = learner;
    const queries = new QueryWriter();
    queries.begin(batch.emptyRead);
    this.#options.send(proposer, { kind: "Read", sequence: batch.ticket, learner, query: queries.take() });
  }

  #emptyReadAnswered(number: number, now: number): void {
    const late = this.#sent.byEmptyRead(number);
    if (late === undefined) return;
    late.emptyReadsLeft -= 1;
    late.emptyRead = ++this.#tickets;
    this.#resend(now, (batch) => batch === late);
  }

  #request({ ticket: sequence, timesSent }: Retried, command: Uint8Array): void {
    const request: Request = { kind: "Request", sequence, command };
    for (const taker of this.#target.takers(timesSent > 1)) this.#options.send(taker, request);
  }

  #sendQueries(batch: Batch, now: number): void {
    stamp(batch, ++this.#tickets, now);
    // A replica that must answer gets the read index itself, which saves a round trip.
    if (this.#options.learner !== undefined && !this.#target.staysAtLeader) batch.staleMs ??= 0;
    // The leader confirms each poll of a subscription, so its answers never go back.
    if (batch.isLongPoll && this.#target.staysAtLeader) batch.staleMs = undefined;
    // A repeated read keeps its number, because an answer to an earlier attempt is also recent enough.
    if (batch.sequence === 0) {
      batch.sequence = batch.ticket;
      batch.sentAt = now;
    }
    this.#sent.reads.set(batch.sequence, batch);
    const { bytes: query } = batch;
    numberRead(query, batch.sequence, batch.isLongPoll && batch.timesSent > 1);
    if (this.#sent.asksReplica(batch)) {
      const stale = { kind: "StaleRead", sequence: batch.ticket, staleMs: batch.staleMs ?? 0, query } as const;
      const replica = batch.staleMs === anyAgeMs ? this.#target.anyAgeReplica(now) : this.#target.replica;
      return this.#options.askReplica?.(addressOf("learner", replica), stale);
    }
    const { learner, replyTo } = this.#target;
    batch.learner = replyTo;
    if (this.#options.access.reads === "logged") {
      return this.#request(batch, encodeRead({ client: this.#address, replyTo }, query));
    }
    this.#options.send(this.#target.proposer, { kind: "Read", sequence: batch.ticket, learner, query });
  }

  #sendLateAgain(now: number, readUntil = now): void {
    const registering = this.#sent.registering.filter(({ retryAt }) => retryAt <= readUntil);
    const due = this.#sent.late(readUntil);
    if (registering.length + due.length === 0) return;
    // A second copy of a large answer would only delay the others further.
    const lateMs = due.reduce((most, { retryAt }) => Math.max(most, readUntil - retryAt), 0);
    const isReceiving = due.length > 0 && this.#options.access.isReceiving?.(lateMs) === true;
    const late = isReceiving ? due.filter(({ isRefused }) => isRefused) : due;
    const unanswered = [...registering, ...late].filter((each) => !each.isRefused && !isAwaited(each));
    const isWaiting = !isReceiving && late.some((each) => !isAwaited(each));
    const hasLateReplica = unanswered.some((each) => this.#sent.asksReplica(each));
    this.#leaveNodesOf(unanswered, now);
    for (const each of registering) this.#register(each, now);
    // The late batches are repeated in order, together with the later ones that wait for them.
    const follows = (batch: Batch) =>
      this.#sent.followsOthers(batch) || (hasLateReplica && this.#sent.asksReplica(batch));
    this.#resend(now, (batch) => (isWaiting && follows(batch)) || late.includes(batch));
  }

  #checkAbandoned(now: number): void {
    const late = this.#abandoned.takeLate(now);
    if (late !== undefined && this.#options.access.isReceiving?.() !== true) this.#leaveNodesOf([late], now);
  }

  #retryAllSoon(now: number): void {
    this.#abandoned.attempt = undefined;
    this.#sent.retryAllSoon(now);
  }

  /** Chooses other nodes than those that have left these attempts unanswered. */
  #leaveNodesOf(unanswered: readonly Retried[], now: number): void {
    for (const each of unanswered) {
      each.timesUnanswered += 1;
      this.#abandoned.forget({ atReplica: this.#sent.asksReplica(each) });
    }
    const ofReplica = unanswered.filter((each) => this.#sent.asksReplica(each));
    // A replica without a majority leaves strict reads unanswered, but still answers those that accept its age.
    if (ofReplica.some(({ staleMs }) => staleMs === anyAgeMs)) this.#target.replicaIsSilent(now);
    else if (ofReplica.some(({ staleMs }) => staleMs !== 0)) this.#target.replicaUnanswered(now);
    const asksLeader = unanswered.find((each) => !this.#sent.asksReplica(each));
    if (asksLeader !== undefined) this.#target.unanswered(now, asksLeader.learner, asksLeader.timesUnanswered);
  }

  /** Repeats unanswered requests, in order. */
  #resend(now: number, which: (batch: Batch) => boolean): void {
    if (this.#session !== undefined) {
      for (const batch of this.#sent.requests.values()) {
        if (!which(batch)) continue;
        if (this.#sent.needsEmptyRead(batch)) this.#sendEmptyRead(batch, now);
        else this.#sendCommands(batch.renewed(), this.#session.number, now);
      }
    }
    for (const batch of [...this.#sent.reads.values()]) if (which(batch)) this.#sendQueries(batch.renewed(), now);
  }

  #reply(from: Address, bytes: Uint8Array): void {
    const replies = this.#replies;
    let reply: Reply;
    try {
      reply = replies.read(bytes);
    } catch (failure) {
      if (!(failure instanceof DecodeError)) throw failure;
      this.counters.malformedReplies += 1;
      return;
    }
    if (reply.kind === "halted") return this.#replicaHalted(nodeOf(from), reply);
    if (reply.kind !== "read") this.#abandoned.answeredTicket = this.#tickets;
    if (this.#abandoned.attempt !== undefined) this.#abandoned.answered(reply);
    if (this.#options.access.answers > 1 && !this.#sent.isBelieved(from, reply, bytes)) return;
    this.#refusal = undefined;
    this.#halted.clear();
    if (reply.kind === "opened") return this.#opened(reply.nonce, reply.session);
    if (reply.kind === "closed") return void this.#sent.closings.delete(reply.session);
    if (reply.kind === "read") {
      const read = this.#sent.reads.get(reply.sequence);
      if (read === undefined) return this.#emptyReadAnswered(reply.sequence, this.#options.now());
      this.#sent.reads.delete(reply.sequence);
      // Other reads need no quorum, or wait on purpose.
      if ((read.staleMs ?? 0) === 0) this.#pipelines?.reads.answered(read.sentAt, this.#options.now());
      replies.visit(read);
      if (read.open > 0) this.#queries.askAgain(read, this.#options.now());
      return;
    }
    if (reply.session !== this.#session?.number) return;
    switch (reply.kind) {
      case "done": {
        const request = this.#sent.requests.get(reply.sequence);
        this.#sent.requests.delete(reply.sequence);
        const now = this.#options.now();
        this.#session.answered(reply.sequence, now);
        if (request === undefined) return;
        this.#pipelines?.requests.answered(request.sentAt, now);
        if (request.timesUnanswered > 0) this.#target.answeredLate(request.proposer, nodeOf(from));
        replies.visit(request);
        if (request.open > 0) request.failNotRun();
        return;
      }
      case "outOfOrder":
        return this.#sent.cameTooEarly(reply.expected, this.#options.now());
      case "expired":
        return this.#expired();
    }
  }

  #opened(nonce: number, session: number): void {
    if (nonce !== this.#nonce || session === this.#session?.number) return;
    const isWanted = this.#sent.opening !== undefined && !this.#closed;
    this.#sent.opening = undefined;
    if (isWanted) this.#session = new OpenSession(session, this.#options.now());
    // A repeated opening may have opened two sessions. One is enough.
    else if (!this.#sent.closings.has(session)) this.#end(session, this.#options.now());
  }

  #expired(): void {
    const lost = [...this.#sent.requests.values()];
    this.#sent.requests.clear();
    this.#session = undefined;
    for (const batch of lost) batch.failAll(() => new SessionExpired());
  }

  /** Another replica may continue. If none does, no caller needs to wait. */
  #replicaHalted(node: number, message: HaltedReply): void {
    const now = this.#options.now();
    this.#refusal = { message, atMs: now };
    this.#halted.add(node);
    this.#target.avoid(node, now);
    this.#retryAllSoon(now);
    const { learner, access } = this.#options;
    if (learner === undefined && !access.nodes.every((each) => this.#halted.has(each))) return;
    this.#expire(Infinity);
    // Later calls ask each replica again, because any of them may have restarted.
    this.#halted.clear();
    this.#refusal = undefined;
  }

  #redirected(from: Address, redirect: Redirect): void {
    const { sequence, leader } = redirect;
    const refused = this.#sent.byTicket(sequence);
    if (refused === undefined) return;
    // Another node got an empty read, and names the leader that has the request and that the client already follows.
    const { proposer } = this.#target;
    const isAtLeader = !("encode" in refused) && refused.proposer === proposer && leader === nodeOf(proposer);
    if (isAtLeader && from !== proposer) return;
    const now = this.#options.now();
    if (this.#target.isUnreachable(leader)) this.#refusal = { message: redirect, atMs: now };
    else if (this.#refusal?.message.kind === "Redirect") this.#refusal = undefined;
    if (!this.#target.redirect(leader, now)) {
      this.#target.refusedBy(from, now);
      return this.#sent.retrySoon(refused, now);
    }
    if ("encode" in refused) return this.#register(refused, now);
    // The other batches were sent to the same wrong node, unless that node got only their empty reads.
    for (const batch of this.#sent.requests.values())
      if (batch.proposer !== this.#target.proposer) batch.emptyReadsLeft = 0;
    this.#resend(now, (batch) => batch === refused || this.#sent.followsOthers(batch));
  }

  #refused(from: Address, message: NoQuorumMessage | OverloadedMessage): void {
    const refused = this.#sent.byTicket(message.sequence);
    if (refused === undefined) return;
    // An overload says more than a redirect: a leader that steps down also redirects requests that it has proposed.
    if (message.kind === "Overloaded" && !refused.isRefused) refused.timesOverloaded += 1;
    const now = this.#options.now();
    this.#refusal = { message, atMs: now };
    // The other proposers have the request, too. One that is behind, or lies, must not cause early copies for all of them.
    if (this.#options.access.requests === "proposers") return void (refused.isRefused = true);
    if (message.kind === "Overloaded") return this.#sent.resendSoon(refused, now);
    this.#target.refusedBy(from, now);
    this.#sent.retrySoon(refused, now);
  }

  #expire(readUntil: number, now = this.#options.now()): void {
    const { requests, reads } = this.#sent;
    const ofCommands = givenUp("commands", this.#refusal, now);
    const ofReads = givenUp("reads", this.#refusal, now);
    this.#commands.expire(readUntil, now, ofCommands);
    this.#queries.expire(readUntil, now, ofReads);
    for (const batch of requests.values()) batch.expire(readUntil, now, ofCommands);
    for (const batch of reads.values()) batch.expire(readUntil, now, ofReads);
    this.#sent.expire(readUntil, this.#commands.waiting.open > 0 || this.#closed, this.#abandoned.add);
  }
}
