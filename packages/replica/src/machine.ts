/**
 * The interface of replicated state machines. Every node applies the chosen commands to its machine, in the order of
 * their slots.
 */
import type { DueCommand, DueHost } from "./due-commands.ts";
import { DecodeError, knownByName, type ByteReader, type ByteWriter } from "@synod/wire/internal";
import { messageOf } from "./error-message.ts";
import type { RanRequest } from "./ran-requests.ts";

export interface StateMachine {
  /**
   * Names the machine and the version of its commands and snapshots, such as `kv/1`. Snapshots with another name are
   * refused.
   */
  readonly name: string;
  /**
   * The version of what the commands do. Change it if the same commands now lead to another state. Nodes with different
   * versions do not work together.
   */
  readonly version?: string;
  /**
   * The format of the snapshots, if a command has changed it from the format that belongs to `name`. Programs that know
   * only the original format refuse such snapshots.
   */
  readonly format?: string | undefined;
  /**
   * Applies one command and writes its reply. It must be deterministic: the same commands in the same order must give
   * the same replies and the same state on every node. To refuse a command, throw before anything has changed: a
   * DecodeError if the bytes are invalid, otherwise a RefusalError or any other error. If the command has run but its
   * reply cannot be sent, throw a ReplyError. If the machine runs out of stack or memory, the replica halts, because
   * others may have more of it.
   *
   * @param command the bytes of this command, valid only during the call
   * @param reply append the reply here; the replica knows where it begins and ends
   * @param slot the slot of the command; undefined for protocols whose replicas may apply commands in different orders
   */
  apply(command: ByteReader, reply: ByteWriter, slot?: number): void;
  /**
   * Answers a question without changing anything; otherwise like `apply`.
   *
   * @param recent passed by a replica
   */
  query(query: ByteReader, reply: ByteWriter, recent?: Recent): void;
  /**
   * The present state, in parts of about 64 to 256 KiB. Equal states must give equal bytes. The replica reads the parts
   * one by one while it applies later commands, which the parts must not contain. If a part takes long to prepare,
   * return empty parts first, so that commands can run in between. A reader that stops early calls `return` on the
   * iterator, as `for ... of` does.
   *
   * @param mayOverwrite the caller copies each part before it asks for the next one, which may use the same memory
   */
  snapshot(mayOverwrite?: boolean): Iterable<Uint8Array>;
  /**
   * Replaces the state by that of a snapshot. The parts may have other sizes than those that `snapshot` returned. Read
   * all parts before you change anything, because an incomplete snapshot ends with a DecodeError.
   */
  restore(parts: Iterable<Uint8Array>): void;
  /**
   * Commands that must run if they are not renewed for a certain time. The host measures the time; see `DueCommands`.
   */
  readonly due?: ((host?: DueHost) => Iterable<DueCommand>) | undefined;
  /**
   * Reports the parts of the state that a command or query reads and writes, by name. If neither of two commands writes
   * a part that the other one uses, their order does not matter. Without this method, the order of all commands
   * matters. Throws a DecodeError for invalid bytes. After any other error, the command counts as writing the whole state.
   */
  readonly touches?: ((command: ByteReader, touch: Touch) => void) | undefined;
  /**
   * False if the commands of the slot that was just applied have certainly not written a part. While reads wait only for such parts,
   * the replica need not ask `touches` about each command.
   */
  mayHaveWritten?(part: string, slot: number): boolean;
  /**
   * Called after commands that were due. Returns the requests that ran in an executor, and whose writes these commands have applied.
   *
   * @internal
   */
  takeReplies?(): readonly RanRequest[];
  /** Grows when a command converts the state. A comparison and a snapshot follow, so that a restart does not need the earlier code. */
  readonly migrations?: number;
}

/** Tells a query how far the replica is, and lets it wait for a change. */
export interface Recent {
  /** All commands of the slots up to this one were applied. */
  readonly slot: number;
  /**
   * Set if the query has waited. No command up to the end of this slot has written anything that the query waited for.
   */
  readonly knownThrough?: number | undefined;
  /**
   * Says that the answer contains nothing new. The replica keeps it back, and runs the query again when a command
   * writes a part of the state whose name begins with `part`, or when the client repeats its request. Only for machines
   * with `touches`.
   *
   * @param isWhole `part` is the whole name, so that writes to other parts leave the query waiting
   */
  wait(part: string, isWhole?: boolean): void;
  /**
   * Says that the query has examined this many keys or changes. After too many, the remaining queries of the read are not
   * run, and their client asks again, so that other work gets a turn.
   */
  spend?(examined: number): void;
  /** Whether queries have kept other work waiting for too long. A query that may wait should then make its client ask again. */
  isLate?(): boolean;
  /** The time since this replica first saw a command of `due`, by its name. It differs between replicas. */
  ageMs?(name: string): number;
}

/** Receives the name of a part of the state, or undefined for the whole state, and whether the command writes it. */
export type Touch = (part: string | undefined, writes: boolean) => void;

/** Thrown by `apply` and `query` to refuse a command or query. The client gets the message. */
export class RefusalError extends DecodeError {
  static {
    knownByName(this, "RefusalError");
  }

  constructor(reason: string) {
    super("command", 0, "one that the machine takes");
    this.message = reason;
  }
}

/** Thrown by `apply` when the command has run but its reply cannot be sent. The replica continues. */
export class ReplyError extends Error {
  static {
    knownByName(this, "ReplyError");
  }

  override readonly name = "ReplyError";
}

/** Advice for each kind of failure. */
const remedies = {
  apply: 'this replica has halted; keep its data, and follow "A command has halted the replicas" in docs/drills.md',
  snapshot:
    "the node continues without snapshots, so its log grows; use only plain data in the state, and start the node again: it restores the state from the log",
  due: "this replica has halted; correct that method, and start the node again",
  code: "this needs the code of the machine as it was before the upgrade of Synod, once, until the state is converted",
  import: "this replica starts again with its code",
  comparison: "this replica does not answer meanwhile",
};

/**
 * A state machine has failed: `apply` ran out of stack or memory, `due` threw, the state cannot be saved, its code is missing, or it
 * differs from the other replicas.
 */
export class MachineError extends Error {
  override readonly name = "MachineError";
  readonly method: keyof typeof remedies;
  readonly code: "lacks-code" | "different" | "machine";

  /** @param culprit the part of the machine that has failed, if its author does not know it by the name of the method */
  constructor(machine: string, method: MachineError["method"], cause: unknown, culprit: string = method) {
    const lacking = `the machine ${machine} cannot run`;
    const subjects: Partial<typeof remedies> = { code: lacking, import: lacking, comparison: "replicas differ" };
    const what = subjects[method] ?? `${culprit} of the state machine ${machine} failed`;
    super(`${what}: ${messageOf(cause)}; ${remedies[method]}`, { cause });
    this.method = method;
    this.code = method === "code" ? "lacks-code" : method === "comparison" ? "different" : "machine";
  }
}

/** The messages of JavaScript engines when a thread runs out of stack or memory. A machine's own message may begin like one. */
const exhaustion =
  /^(Maximum call stack size exceeded\.?|too much recursion|Array buffer allocation failed|Out of memory)$/;
/** The number of causes of an error to examine, because the chain may be circular. */
const mostCauses = 8;

/**
 * Whether an error is due to the replica and not to the command. One replica may have less stack or memory than others,
 * so it cannot know whether the command succeeds on them.
 */
export function isExhaustion(failure: unknown): boolean {
  let each = failure;
  for (let depth = 0; each instanceof Error && depth < mostCauses; depth++) {
    if ((each instanceof RangeError || each.name === "InternalError") && exhaustion.test(each.message)) return true;
    each = each.cause;
  }
  return false;
}
