/** Stands in for a session. Nothing is lost on the way to a `TestNode`, so it repeats nothing, and no deadline passes. */
import { promiseForCaller, Closed } from "@synod/calls/internal";
import type { TestNode, TestTurn } from "@synod/executor/internal";
import { readQueryReply } from "@synod/machines/internal";
import { addressOf } from "@synod/protocol";
import { addressRequest, numberRead, QueryWriter, ReplyReader, RequestWriter } from "@synod/replica/internal";
import { Intake, type Batch } from "../session/intake.ts";
import type { Session } from "../session/session.ts";

const client = addressOf("client", 1);

export class TestSession {
  readonly #node: TestNode;
  readonly #intakes: Readonly<Record<"commands" | "queries", Intake>>;
  /** Each of these batches has one call. */
  #requests: Batch[] = [];
  #reads: Batch[] = [];
  /** Long polls that have no news yet. They are asked again when the machines or the time have changed. */
  #polls: Batch[] = [];
  #askedAtMs = 0;
  #sequence = 0;
  readonly #replies = new ReplyReader();

  /** @param wake asks for a turn */
  constructor(node: TestNode, wake: () => void) {
    const rules = { wake, hurry: () => undefined, mostCalls: 1 };
    this.#node = node;
    this.#intakes = { commands: new Intake(RequestWriter, rules), queries: new Intake(QueryWriter, rules) };
  }

  readonly submitCommand: Session["submitCommand"] = (encode, decode, resolve, reject, options) =>
    void this.#intakes.commands.submit(encode, decode, resolve, reject, options);

  readonly submitQuery: Session["submitQuery"] = (encode, decode, resolve, reject, options) => {
    this.#intakes.queries.submit(encode, decode, resolve, reject, options).isLongPoll = options?.isLongPoll === true;
  };

  readonly command: Session["command"] = (encode, decode, options) =>
    promiseForCaller((resolve, reject) => this.submitCommand(encode, decode, resolve, reject, options));

  readonly query: Session["query"] = (encode, decode, options) =>
    promiseForCaller((resolve, reject) => this.submitQuery(encode, decode, resolve, reject, options));

  stayAtLeader(): this {
    return this;
  }

  /** Whether calls wait for a turn. */
  get isBusy(): boolean {
    return this.#requests.length + this.#reads.length > 0;
  }

  /** Gives the node a turn with the waiting calls, and answers them. */
  turn(nowMs: number): TestTurn {
    if (nowMs !== this.#askedAtMs) this.askAgain();
    this.#askedAtMs = nowMs;
    for (const request of this.#take(this.#intakes.commands, nowMs)) {
      const { bytes, sequence } = request;
      addressRequest(bytes, { client, replyTo: 0, session: 1, sequence, acknowledged: sequence });
      this.#requests.push(request);
    }
    for (const read of this.#take(this.#intakes.queries, nowMs)) {
      // An urgent read never waits in the executor, which would forget it while the clock jumps.
      numberRead(read.bytes, read.sequence, true);
      this.#reads.push(read);
    }
    const turn = this.#node.turn({
      requests: this.#requests.map(({ bytes }) => bytes),
      reads: this.#reads.map(({ bytes }) => ({ client, query: bytes })),
    });
    const taken = [...this.#requests.splice(0, turn.requests), ...this.#reads.splice(0, turn.reads)];
    const bySequence = new Map(taken.map((batch) => [batch.sequence, batch]));
    if (turn.batch.length > 0) this.askAgain();
    for (const bytes of [...turn.replies, ...turn.answers.map(({ reply }) => reply)]) this.#answer(bytes, bySequence);
    return turn;
  }

  askAgain(): void {
    for (const poll of this.#polls.splice(0)) if (poll.open > 0) this.#reads.push(poll);
  }

  close(): void {
    for (const intake of Object.values(this.#intakes)) intake.close();
    const open = [this.#requests, this.#reads, this.#polls].flatMap((batches) => batches.splice(0));
    for (const batch of open) batch.failAll(() => new Closed());
  }

  *#take(intake: Intake, nowMs: number): Generator<Batch, undefined> {
    intake.turned(nowMs);
    for (let batch = intake.take(nowMs); batch !== undefined; batch = intake.take(nowMs)) {
      batch.sequence = ++this.#sequence;
      yield batch;
    }
    return undefined;
  }

  #answer(bytes: Uint8Array, bySequence: ReadonlyMap<number, Batch>): void {
    const reply = this.#replies.read(bytes);
    const batch = "sequence" in reply ? bySequence.get(reply.sequence) : undefined;
    if (batch === undefined) throw new RangeError("the executor has answered a call that it did not take");
    this.#replies.visit({
      refused: batch.refused.bind(batch),
      reply: (index, answer) => {
        const { offset } = answer;
        if (batch.isLongPoll && readQueryReply(answer).outcome.length === 0) return void this.#polls.push(batch);
        answer.offset = offset;
        batch.reply(index, answer);
      },
    });
  }
}
