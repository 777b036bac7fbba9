/**
 * A client of a commit protocol. It writes a few keys in a transaction, and then commits or abandons it; or it reads a
 * key. If its transaction conflicts with another one and is aborted, it begins a new one.
 */
import { addressOf, ballotOwner, nodeOf, type Address, type NodeRole } from "@synod/protocol";
import * as commit from "@synod/protocol/internal/commit";
import type { Invocation } from "@synod/linearizability";
import type { Caller, CallerSurroundings } from "../../protocol.ts";
import type { AnyCommitMessage } from "./transaction-watcher.ts";

type Message = commit.TransactionMessage;

export interface TransactionCallerOptions {
  readonly surroundings: CallerSurroundings<Message>;
  readonly nodes: readonly number[];
  /** The role that begins and commits transactions. */
  readonly coordinator: NodeRole;
  /** Whether any coordinator can commit a transaction, or only the one that numbered it. */
  readonly anyCoordinator: boolean;
  /** A small number of keys, so that transactions conflict. */
  readonly keys: readonly string[];
}

/** After these numbers of ticks, the client asks again, or stops waiting. */
const retryTicks = 12;
const patienceTicks = 250;
const hastyTicks = 20;
/** At the end, a participant may be lost. After this many ticks, the client tries other keys. */
const finishingTicks = 60;
/** The longest delay of the copy of a message. */
const latestMicroseconds = 1_000_000;

/** A write, and its entry in the history after the commit was requested. */
interface Writing {
  readonly node: number;
  readonly sequence: number;
  readonly key: string;
  readonly text: string;
  held: boolean;
  invocation: Invocation | undefined;
}

type Doing =
  | { readonly what: "reading"; readonly sequence: number; readonly key: string; readonly invocation: Invocation }
  | { readonly what: "beginning"; readonly sequence: number; readonly keys: readonly string[] }
  | {
      readonly what: "writing";
      readonly transaction: number;
      readonly writes: readonly Writing[];
      /** Whether it sends the next write only after the previous one was accepted. */
      readonly isOneByOne: boolean;
    }
  | { readonly what: "committing"; readonly transaction: number; readonly writes: readonly Writing[] };

export class TransactionCaller implements Caller<Message> {
  readonly resident = {
    busy: false,
    post: (from: Address, message: AnyCommitMessage): void => this.#take(from, message),
    turn: (): void => undefined,
    tick: (): void => this.#tick(),
  };
  satisfied = false;
  readonly #options: TransactionCallerOptions;
  readonly #surroundings: CallerSurroundings<Message>;
  #doing: Doing | undefined;
  #ageTicks = 0;
  #untilTicks = patienceTicks;
  #asked = 0;
  #finishing = false;

  constructor(options: TransactionCallerOptions) {
    this.#options = options;
    this.#surroundings = options.surroundings;
  }

  begin(): void {
    this.#think();
  }

  finish(): void {
    this.#finishing = true;
    if (this.#doing === undefined) this.#next();
  }

  #think(): void {
    const { randomness, after } = this.#surroundings;
    after(randomness.integer(0, this.#finishing ? 50_000 : 100_000), () => {
      if (this.#doing === undefined && !this.satisfied) this.#next();
    });
  }

  #next(): void {
    const { randomness, manners, history } = this.#surroundings;
    const { keys } = this.#options;
    this.#asked += 1;
    this.#ageTicks = 0;
    this.#untilTicks = this.#drawPatience();
    const sequence = this.#asked;
    if (!this.#finishing && randomness.chance(0.4)) {
      const key = randomness.pick(keys);
      const invocation = history.invoke(history.newProcess(), "get", key, null);
      this.#doing = { what: "reading", sequence, key, invocation };
    } else {
      const isCrowding = randomness.chance(manners.crowding);
      if (isCrowding) this.#surroundings.struck("crowding");
      const count = isCrowding ? keys.length : randomness.integer(1, this.#finishing ? 2 : 3);
      this.#doing = { what: "beginning", sequence, keys: randomness.sample(keys, count) };
    }
    this.#ask();
  }

  #drawPatience(): number {
    const { randomness, manners, struck } = this.#surroundings;
    if (this.#finishing) return finishingTicks;
    if (!randomness.chance(manners.impatience)) return patienceTicks;
    struck("impatience");
    return randomness.integer(1, hastyTicks);
  }

  /** Repeats unanswered requests. */
  #ask(): void {
    const { randomness } = this.#surroundings;
    const { nodes, coordinator } = this.#options;
    const doing = this.#doing;
    switch (doing?.what) {
      case "reading": {
        const { sequence, key } = doing;
        return this.#send("participant", this.#ownerOf(key), { kind: "Get", sequence, key: bytesOf(key) });
      }
      case "beginning":
        return this.#send(coordinator, randomness.pick(nodes), { kind: "Begin", sequence: doing.sequence });
      case "writing":
        return this.#askToHold(doing);
      case "committing":
        return this.#askToCommit(doing.transaction, doing.writes);
      case undefined:
        return;
    }
  }

  #askToHold({ transaction, writes, isOneByOne }: Doing & { what: "writing" }): void {
    // Participants with a pending write must learn that the client is alive.
    const participants = sharesOf(writes.filter(({ held }) => held));
    for (const { node } of participants) {
      this.#send("participant", node, { kind: "Inquire", transaction, participants });
    }
    const waiting = writes.filter(({ held }) => !held);
    for (const write of isOneByOne ? waiting.slice(0, 1) : waiting) this.#put(transaction, write);
  }

  #put(transaction: number, { node, sequence, key, text }: Writing): void {
    const write = { key: bytesOf(key), value: bytesOf(text) };
    this.#send("participant", node, { kind: "Put", transaction, sequence, ...write });
  }

  /**
   * Asks the coordinator that numbered the transaction. If there is no answer, asks another one and the participants.
   */
  #askToCommit(transaction: number, writes: readonly Writing[]): void {
    const { randomness } = this.#surroundings;
    const { nodes, coordinator, anyCoordinator } = this.#options;
    const participants = sharesOf(writes);
    const isLate = this.#ageTicks >= retryTicks;
    const own = ballotOwner(transaction, nodes.length);
    const node = anyCoordinator && isLate ? randomness.pick(nodes) : own;
    this.#send(coordinator, node, { kind: "Commit", transaction, participants });
    if (!isLate) return;
    for (const share of participants) {
      this.#send("participant", share.node, { kind: "Inquire", transaction, participants });
    }
  }

  #send(role: NodeRole, node: number, message: Message): void {
    const { randomness, manners, send, after, struck } = this.#surroundings;
    send(addressOf(role, node), message);
    if (!randomness.chance(manners.repetition)) return;
    struck("repetition");
    const elsewhere = addressOf(role, randomness.chance(0.5) ? node : randomness.pick(this.#options.nodes));
    after(randomness.integer(0, latestMicroseconds), () => send(elsewhere, message));
  }

  #take(from: Address, message: AnyCommitMessage): void {
    const doing = this.#doing;
    switch (message.kind) {
      case "Begun":
        if (doing?.what === "beginning" && doing.sequence === message.sequence) {
          this.#write(message.transaction, doing.keys);
        }
        return;
      case "PutReply":
        if (doing?.what === "writing" && doing.transaction === message.transaction)
          this.#held(doing, nodeOf(from), message);
        return;
      case "GetReply":
        if (doing?.what !== "reading" || doing.sequence !== message.sequence || message.busy) return;
        doing.invocation.ok(message.found ? textOf(message.value) : null);
        return this.#rest();
      case "Decision":
        if (doing?.what !== "committing" || doing.transaction !== message.transaction) return;
        return this.#decided(doing.writes, message.committed);
      default:
        return;
    }
  }

  #write(transaction: number, keys: readonly string[]): void {
    const sequences = new Map<number, number>();
    const writes = keys.map((key) => {
      const node = this.#ownerOf(key);
      const sequence = (sequences.get(node) ?? 0) + 1;
      sequences.set(node, sequence);
      const text = `${this.#surroundings.address}-${this.#asked}`;
      return { node, sequence, key, text, held: false, invocation: undefined };
    });
    const isOneByOne = this.#surroundings.randomness.chance(0.5);
    this.#doing = { what: "writing", transaction, writes, isOneByOne };
    this.#ask();
  }

  #held(doing: Doing & { what: "writing" }, node: number, { sequence, held }: commit.PutReply): void {
    const { transaction, writes } = doing;
    if (!held) return this.#giveUp(transaction, writes);
    for (const write of writes) write.held ||= write.node === node && write.sequence === sequence;
    if (writes.every((write) => write.held)) this.#commit(transaction, writes);
    else if (doing.isOneByOne) this.#ask();
  }

  #commit(transaction: number, writes: readonly Writing[]): void {
    const { randomness, manners, history, struck } = this.#surroundings;
    if (randomness.chance(manners.fickleness)) {
      struck("fickleness");
      return this.#giveUp(transaction, writes);
    }
    if (randomness.chance(manners.departure)) {
      struck("departure");
      // The client either aborts the transaction or leaves without a message. In the second case, its locks remain
      // until the participants notice that it is gone.
      if (randomness.chance(0.5)) this.#abort(transaction, writes);
      this.#surroundings.move();
      return this.#rest();
    }
    for (const write of writes) write.invocation = history.invoke(history.newProcess(), "put", write.key, write.text);
    this.#ageTicks = 0;
    this.#doing = { what: "committing", transaction, writes };
    this.#ask();
  }

  #giveUp(transaction: number, writes: readonly Writing[]): void {
    this.#abort(transaction, writes);
    this.#rest();
  }

  #abort(transaction: number, writes: readonly Writing[]): void {
    for (const { node } of sharesOf(writes)) this.#send("participant", node, { kind: "Abort", transaction });
  }

  #decided(writes: readonly Writing[], committed: boolean): void {
    for (const { invocation } of writes) {
      if (committed) invocation?.ok("ok");
      else invocation?.fail();
    }
    this.satisfied = this.#finishing && committed;
    this.#rest();
  }

  #rest(): void {
    this.#doing = undefined;
    if (!this.satisfied) this.#think();
  }

  #tick(): void {
    const doing = this.#doing;
    if (doing === undefined) return;
    this.#ageTicks += 1;
    if (this.#ageTicks < this.#untilTicks) {
      if (this.#ageTicks % retryTicks === 0) this.#ask();
      return;
    }
    if (doing.what === "reading") doing.invocation.fail();
    if (doing.what === "writing") return this.#giveUp(doing.transaction, doing.writes);
    if (doing.what === "committing") for (const { invocation } of doing.writes) invocation?.info();
    this.#rest();
  }

  #ownerOf(key: string): number {
    return commit.ownerOf(bytesOf(key), this.#options.nodes.length);
  }
}

function sharesOf(writes: readonly Writing[]): readonly commit.Share[] {
  const nodes = [...new Set(writes.map(({ node }) => node))].sort((one, other) => one - other);
  return nodes.map((node) => ({ node, writes: writes.filter((write) => write.node === node).length }));
}

function bytesOf(text: string): Uint8Array {
  return Uint8Array.from(text, (letter) => letter.charCodeAt(0));
}

function textOf(bytes: Uint8Array): string {
  return String.fromCharCode(...bytes);
}
