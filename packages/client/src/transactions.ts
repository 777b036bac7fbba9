/**
 * A client of transactions over participants. It gives each transaction a number, writes keys at the participants that
 * store them, and commits all writes or none.
 */
import { queryOptions, requireKnown, CommandRefused, Overloaded, TransactionExpired } from "@synod/calls/internal";
import type { CallOptions } from "@synod/calls/internal";
import { addressOf, ballotOwner, limits, nodeOf, roleOf, type Address, type NodeRole } from "@synod/protocol";
import * as commit from "@synod/protocol/internal/commit";
import { Calls } from "./base/calls.ts";
import { ClientBase, type ClientPlace } from "./base/client-base.ts";
import { decodeText, encodeShortKey, encodeShortValue } from "./base/texts.ts";

export interface TransactionClientOptions extends ClientPlace {
  /** Nodes 1 to `nodes` each have a participant and a coordinator. */
  readonly nodes: number;
  /** The role that begins and commits transactions. */
  readonly coordinator: NodeRole;
  /** Whether any coordinator can commit a transaction, or only the one that numbered it. */
  readonly anyCoordinator: boolean;
}

type Message = commit.TransactionMessage;

interface Asked {
  /** Sends the request, for the first time or again. */
  readonly send: (tries: number) => void;
  /** How often it was asked without success. */
  tries: number;
}

/** How often the participants of open transactions are informed that their client is alive, in milliseconds. */
const presenceMs = 1000;
/** How long to wait before reading a key again that a running transaction has written, in milliseconds. */
const busyMs = 20;

export class TransactionClient extends ClientBase<Message> {
  readonly #options: TransactionClientOptions;
  readonly #calls: Calls<Message, Asked, Message>;
  /** For each open transaction, the number of writes that were sent to the participant of each node. */
  readonly #open = new Map<number, Map<number, number>>();
  /** The open transactions whose commit was requested, and how often. A repeated call goes on with the next coordinator. */
  readonly #committing = new Map<number, number>();
  #stopAttending: (() => void) | undefined;
  #isClosed = false;
  #beginning = 0;
  #sequence = 0;

  constructor(options: TransactionClientOptions) {
    super(options);
    this.#options = options;
    this.#calls = this.attach(
      new Calls({
        ...this.context,
        ask({ asked }, unanswered) {
          if (unanswered) asked.tries += 1;
          asked.send(asked.tries);
        },
        take: (message, from) => this.#take(message, from),
      }),
    );
  }

  /** Begins a transaction, and resolves with its number. Rejects with Timeout, Overloaded, Cancelled or Closed. */
  async begin(options?: CallOptions): Promise<number> {
    requireKnown("begin", options, queryOptions);
    this.#sequence += 1;
    const sequence = this.#sequence;
    const send = (tries: number): void => {
      const node = ((sequence + tries) % this.#options.nodes) + 1;
      this.context.send(addressOf(this.#options.coordinator, node), { kind: "Begin", sequence });
    };
    const begun = await this.#begin(sequence, send, options);
    if (begun.kind !== "Begun") throw new TypeError(`expected Begun, got ${begun.kind}`);
    this.#open.set(begun.transaction, new Map());
    return begun.transaction;
  }

  /**
   * Writes a key in a transaction. Rejects with CommandRefused when the write has aborted the transaction, because
   * another transaction has locked the key, or a participant with a part of the transaction was down or is full; with
   * TransactionExpired when the transaction is too old; and with LimitError when key or value is too large. An invalid
   * text, or a write after `commit`, is refused without aborting the transaction.
   */
  async put(
    transaction: number,
    key: string | Uint8Array,
    value: string | Uint8Array,
    options?: CallOptions,
  ): Promise<void> {
    requireKnown("put", options, queryOptions);
    const writes = this.#writesOf(transaction);
    if (this.#committing.has(transaction))
      throw refused(
        `transaction ${transaction} takes no more writes, because its commit was requested: begin another one`,
      );
    const write = { key: encodeShortKey(key), value: encodeShortValue(value) };
    const node = commit.ownerOf(write.key, this.#options.nodes);
    const sequence = (writes.get(node) ?? 0) + 1;
    const to = addressOf("participant", node);
    const send = (tries: number): void => {
      if (tries === 0) {
        // Only sent writes are counted: a participant votes against a transaction unless it has all of them.
        writes.set(node, sequence);
        this.#stopAttending ??= this.context.every(presenceMs, () => this.#attend());
      }
      this.context.send(to, { kind: "Put", transaction, sequence, ...write });
    };
    const reply = await this.#call(`put ${transaction} ${node} ${sequence}`, send, options);
    if (reply.kind === "PutReply" && reply.held) return;
    if (this.#open.has(transaction)) await this.abort(transaction);
    if (reply.kind === "Closed") throw new TransactionExpired({ transaction });
    throw refused(
      `transaction ${transaction} is aborted: another one has locked the key, this client was silent for too long, or the participant has reached a limit, such as ${limits.transactionWrites} writes of a transaction or ${limits.participantBytes} bytes of data`,
    );
  }

  /**
   * Commits a transaction. Resolves with whether it was committed. After a Timeout, Cancelled or Overloaded the outcome
   * is unknown, and you can call `commit` again. The transaction stays open, as one of at most 1024, until `commit` is
   * answered or `abort` ends it. Rejects with TransactionExpired when so many others have ended since it began that its
   * outcome is forgotten.
   */
  async commit(transaction: number, options?: CallOptions): Promise<boolean> {
    requireKnown("commit", options, queryOptions);
    const participants = sharesOf(this.#writesOf(transaction));
    if (participants.length > 0) {
      const earlier = this.#committing.get(transaction) ?? 0;
      const send = (tries: number): void => this.#askToCommit({ transaction, participants }, earlier + tries);
      const decision = await this.#call(`commit ${transaction}`, send, options);
      if (decision.kind === "Closed") {
        // The transaction may still hold locks.
        await this.abort(transaction);
        throw new TransactionExpired({ transaction });
      }
      const isCommitted = decision.kind === "Decision" && decision.committed;
      if (!isCommitted) this.#refusePuts(transaction);
      this.#end(transaction);
      return isCommitted;
    }
    this.#end(transaction);
    return true;
  }

  /** Aborts a transaction. If its commit was already requested, it may still be committed. */
  async abort(transaction: number): Promise<void> {
    this.#letGo(transaction, this.#writesOf(transaction));
    if (!this.#committing.has(transaction)) this.#refusePuts(transaction);
    this.#end(transaction);
  }

  /**
   * Aborts open transactions, so that their keys are free, and leaves. A transaction whose commit was already requested
   * may still be committed.
   */
  override close(): void {
    for (const [transaction, writes] of this.#isClosed ? [] : this.#open) {
      if (this.#calls.named(`commit ${transaction}`).length === 0) this.#letGo(transaction, writes);
    }
    this.#isClosed = true;
    this.#rest();
    super.close();
  }

  /** Like `getBytes`, but as a string. Rejects with UnreadableReply if the value is not text. */
  async get(key: string | Uint8Array, options?: CallOptions): Promise<string | undefined> {
    requireKnown("get", options, queryOptions);
    const value = await this.getBytes(key, options);
    return value && decodeText(value, "getBytes");
  }

  /**
   * The committed value of a key; undefined when it does not exist. Waits for a running transaction that may have
   * written it.
   */
  async getBytes(key: string | Uint8Array, options?: CallOptions): Promise<Uint8Array<ArrayBuffer> | undefined> {
    requireKnown("getBytes", options, queryOptions);
    const name = encodeShortKey(key);
    this.#sequence += 1;
    const sequence = this.#sequence;
    const to = addressOf("participant", commit.ownerOf(name, this.#options.nodes));
    const send = (): void => this.context.send(to, { kind: "Get", sequence, key: name });
    const reply = await this.#call(`get ${sequence}`, send, options);
    return reply.kind === "GetReply" && reply.found ? new Uint8Array(reply.value) : undefined;
  }

  #letGo(transaction: number, writes: ReadonlyMap<number, number>): void {
    for (const node of writes.keys()) {
      this.context.send(addressOf("participant", node), { kind: "Abort", transaction });
    }
  }

  /** A write that is still repeated would lock its key again, and nobody would release it. */
  #refusePuts(transaction: number): void {
    for (const call of this.#calls.underWay) {
      if (call.name.startsWith(`put ${transaction} `))
        this.#calls.fail(call, refused(`transaction ${transaction} is aborted`));
    }
  }

  #end(transaction: number): void {
    this.#open.delete(transaction);
    this.#committing.delete(transaction);
    if (this.#open.size === 0) this.#rest();
  }

  /** Informs the participants that hold locks for this client that it is alive. */
  #attend(): void {
    for (const [transaction, writes] of this.#open) {
      const participants = sharesOf(writes);
      for (const { node } of participants) {
        this.context.send(addressOf("participant", node), { kind: "Inquire", transaction, participants });
      }
    }
  }

  #rest(): void {
    this.#stopAttending?.();
    this.#stopAttending = undefined;
  }

  #writesOf(transaction: number): Map<number, number> {
    const writes = this.#open.get(transaction);
    if (writes !== undefined) return writes;
    throw refused(`transaction ${transaction} is not open: begin one`);
  }

  /**
   * Asks the transaction's coordinator. If it is late, also asks the participants, which may know the outcome, and
   * another coordinator if the protocol permits that.
   */
  #askToCommit(asked: Pick<commit.Commit, "transaction" | "participants">, tries: number): void {
    const { nodes, coordinator, anyCoordinator } = this.#options;
    if (this.#open.has(asked.transaction)) this.#committing.set(asked.transaction, tries + 1);
    const own = ballotOwner(asked.transaction, nodes) - 1;
    const node = ((anyCoordinator ? own + tries : own) % nodes) + 1;
    this.context.send(addressOf(coordinator, node), { kind: "Commit", ...asked });
    if (tries === 0) return;
    for (const share of asked.participants) {
      this.context.send(addressOf("participant", share.node), { kind: "Inquire", ...asked });
    }
  }

  /** Asks for a new transaction, unless too many are open. */
  async #begin(sequence: number, send: Asked["send"], options: CallOptions | undefined): Promise<Message> {
    const open = this.#open.size + this.#beginning;
    if (open >= limits.transactions) {
      const message = `overloaded: ${open} transactions of this client are open; commit or abort some, including those whose commit failed`;
      throw new Overloaded({ message, mayTakeEffect: false });
    }
    this.#beginning += 1;
    try {
      return await this.#call(`begin ${sequence}`, send, options);
    } finally {
      this.#beginning -= 1;
    }
  }

  async #call(name: string, send: Asked["send"], options: CallOptions | undefined): Promise<Message> {
    if (this.#calls.named(name).length > 0) throw refused(`${name}: this call is already under way`);
    return this.#calls.call(name, { send, tries: 0 }, options);
  }

  #take(message: Message, from: Address): void {
    for (const call of this.#answered(from, message).flatMap((name) => [...this.#calls.named(name)])) {
      if (message.kind === "GetReply" && message.busy) this.#calls.askAfter(call, busyMs);
      else if (message.kind !== "Overloaded") this.#calls.answer(call, message);
      else this.#calls.fail(call, new Overloaded({ message: fullMessage, mayTakeEffect: true }));
    }
  }

  /** The names of the calls that a message answers. */
  #answered(from: Address, message: Message): readonly string[] {
    if (message.kind !== "Closed" || roleOf(from) !== "participant") return [answeredBy(from, message) ?? ""];
    const { transaction } = message;
    const node = nodeOf(from);
    const writes = this.#open.get(transaction)?.get(node) ?? 0;
    return Array.from({ length: writes }, (_, index) => `put ${transaction} ${node} ${index + 1}`);
  }
}

function sharesOf(writes: ReadonlyMap<number, number>): readonly commit.Share[] {
  return Array.from(writes, ([node, count]) => ({ node, writes: count }));
}

/** The name of the call that a message answers; undefined if it answers none. */
function answeredBy(from: Address, message: Message): string | undefined {
  switch (message.kind) {
    case "Begun":
      return `begin ${message.sequence}`;
    case "PutReply":
      return `put ${message.transaction} ${nodeOf(from)} ${message.sequence}`;
    case "Decision":
    case "Overloaded":
    case "Closed":
      return `commit ${message.transaction}`;
    case "GetReply":
      return `get ${message.sequence}`;
    default:
      return undefined;
  }
}

/** Another coordinator may have been asked before. */
const fullMessage =
  "overloaded: the coordinator cannot handle more transactions; this one may still be committed: call commit again";

function refused(message: string): CommandRefused {
  return new CommandRefused({ message, outcome: "refused" });
}
