/**
 * Answers calls as a separate node answers the clients of its etcd server: with a session of its own, which runs in the
 * process of the learner, and with direct queries of the replica there.
 */
import { Session } from "@synod/client";
import { addressOf, clientOfNode, nodeOf, showAddress, tickMilliseconds, type Access } from "@synod/protocol/internal";
import type { Replica } from "@synod/replica";
import { encodeGet } from "@synod/store";
import { ByteReader, ByteWriter } from "@synod/wire";
import { microsecondsPerMillisecond } from "../../base/clock.ts";
import type { Calls, Life, Setting } from "../../protocol.ts";

export interface NodeServerOptions {
  readonly setting: Setting;
  readonly life: Life;
  readonly access: Access;
  readonly replica: Replica;
}

type Call = Parameters<Calls["submitQuery"]>;

/** A watch that gets no slot for so long asks for a read index. So its client notices a node that is cut off. */
const watchTicks = 30;

export class NodeServer implements Calls {
  readonly session: Session;
  protected readonly options: NodeServerOptions;
  /** The latest beginning of a call that the session has answered. The replica has everything that was acknowledged by then. */
  #freshAt = -Infinity;
  #watches: { readonly until: number; readonly query: Call }[] = [];

  constructor(options: NodeServerOptions) {
    this.options = options;
    const { life, access, setting } = options;
    const learner = nodeOf(life.address);
    const client = clientOfNode(learner, 0);
    const address = addressOf("client", client);
    const send = life.host.send.bind(life.host, address);
    let needsTicks = false;
    const isIdle = (): boolean => !needsTicks && this.#watches.length === 0;
    const session = new Session({
      ...{ client, learner, access, send, askReplica: send, random: life.random },
      wake: () => life.host.wake(address),
      now: () => life.clock() * tickMilliseconds,
      ticking: (needed) => (needsTicks = needed),
    });
    this.session = session;
    life.host.attach(address, {
      post(from, message) {
        // Otherwise a serializable read could miss what the node has answered.
        if (message.kind === "Response" && from !== life.address)
          setting.report("reads", `${showAddress(from)} answers a call of node ${learner}`);
        if (message.kind !== "StaleRead") session.post(from, message);
      },
      get busy() {
        return session.busy;
      },
      get quietTicks() {
        return isIdle() ? Infinity : 0;
      },
      turn: () => session.turn(),
      tick: () => this.#tick(),
    });
    session.start();
  }

  /** The session gets its answer while the replica still applies the slot, so the client gets it a turn later. */
  readonly submitCommand: Calls["submitCommand"] = (...call) => {
    const [encode, , , reject, options] = call;
    const tell = (bytes: Uint8Array): void =>
      this.options.life.later(() => this.#settle(call as Call, bytes, "node-writes"));
    this.session.submitCommand(encode, bytesOf, this.#answered(tell), reject, options);
  };

  /** A read that accepts an older answer is serializable if the answers of this node prove that it is recent enough. */
  readonly submitQuery: Calls["submitQuery"] = (...query) => {
    const { setting, life } = this.options;
    const { staleMs = 0, isLongPoll = false } = query[4] ?? {};
    const isFresh = staleMs > 0 && this.#freshAt >= setting.now() - staleMs * microsecondsPerMillisecond;
    if (isLongPoll) this.#watches.push({ until: life.clock() + watchTicks, query: query as Call });
    else if (isFresh) life.later(() => this.#read(query as Call, "node-reads-serializable"));
    else this.#readLinearizably(query as Call);
  };

  /** The replica has applied a slot. */
  applied(): void {
    for (const { query } of this.#watches.splice(0)) this.#read(query, "node-watches");
  }

  /** Calls `read` when the replica has applied a read index: at once, or some turns later. */
  protected afterReadIndex(read: () => void, [, , , reject, options]: Call): void {
    const { life } = this.options;
    const soon = (): void => (life.random() < 0.5 ? read() : life.later(soon));
    const linearizable = { ...options, staleMs: 0, isLongPoll: false };
    this.session.submitQuery((writer) => encodeGet(writer, "-"), bytesOf, this.#answered(soon), reject, linearizable);
  }

  #readLinearizably(call: Call): void {
    this.afterReadIndex(() => this.#read(call, "node-reads"), call);
  }

  #read(call: Call, situation: string): void {
    const [encode] = call;
    const { replica } = this.options;
    const query = new ByteWriter();
    encode(query);
    this.#settle(call, replica.answerNow(query.view()).slice(), situation);
  }

  #settle([, decode, resolve, reject]: Call, bytes: Uint8Array, situation: string): void {
    this.options.setting.reached.count(situation);
    let answer: unknown;
    try {
      answer = decode(new ByteReader(bytes));
    } catch (failure) {
      return reject(failure);
    }
    resolve(answer);
  }

  #answered<Answer>(resolve: (answer: Answer) => void): (answer: Answer) => void {
    const { now } = this.options.setting;
    const beganAt = now();
    return (answer) => {
      this.#freshAt = Math.max(this.#freshAt, beganAt);
      resolve(answer);
    };
  }

  #tick(): void {
    this.session.tick();
    const now = this.options.life.clock();
    const due = this.#watches.filter(({ until }) => until <= now);
    this.#watches = this.#watches.filter(({ until }) => until > now);
    for (const { query } of due) this.#readLinearizably(query);
  }
}

function bytesOf(reply: ByteReader): Uint8Array {
  return reply.raw(reply.remaining, "reply").slice();
}
