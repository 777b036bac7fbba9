/**
 * The replies of a replica to a client, in bytes:
 *
 *     opened        kind u8 | nonce integer | session integer
 *     done          kind u8 | session integer | sequence integer | count u32 | replies
 *     outOfOrder    kind u8 | session integer | sequence integer | expected integer
 *     expired       kind u8 | session integer | sequence integer
 *     read          kind u8 | sequence integer | count u32 | replies
 *     closed        kind u8 | session integer
 *     halted        kind u8 | reason text
 *
 * A reply to a command is its outcome in one byte, a length of 4 bytes, and then the machine's reply, or the reason why
 * there is none.
 */
import { ByteReader, ByteWriter, DecodeError, setIntegerAt } from "@synod/wire/internal";
import { utf8Bytes, utf8Text } from "./utf8.ts";

const kinds = ["opened", "done", "outOfOrder", "expired", "read", "closed", "halted"] as const;

/**
 * The outcome of a command: `done`; `refused` by the machine, without any change; `not-run`, because its reply did not
 * fit beside the others; or `unanswered`, because it ran but its reply cannot be sent. The position in this list is the
 * number on the wire.
 */
const outcomes = ["done", "refused", "not-run", "unanswered"] as const;

const isDone = outcomes.indexOf("done");
/** The size of a reply to a command before the machine's bytes, and the size of a `done` before its replies. */
const replyStartBytes = 5;
const doneStartBytes = 21;

/** The reasons why a command has no reply. */
export type Refusal = Exclude<(typeof outcomes)[number], "done">;

/** The reply to an entry or a read. `ReplyReader.visit` returns the replies to its commands. */
export type Reply =
  /** The session is open that `encodeOpen` requested with this nonce. Its first request has the sequence 1. */
  | { readonly kind: "opened"; readonly nonce: number; readonly session: number }
  /** The request has run, now or in an earlier attempt. */
  | {
      readonly kind: "done";
      readonly session: number;
      readonly sequence: number;
      /** The number of replies, one for each command. */
      readonly count: number;
    }
  /** The request has not run, because the session waits for the request `expected`. */
  | { readonly kind: "outOfOrder"; readonly session: number; readonly sequence: number; readonly expected: number }
  /**
   * The request has not run now, because the replica has forgotten the session or the reply, or the session was never
   * open. An earlier attempt may have run.
   */
  | { readonly kind: "expired"; readonly session: number; readonly sequence: number }
  /** The queries of a read were answered. */
  | { readonly kind: "read"; readonly sequence: number; readonly count: number }
  /** The session is closed, now or since an earlier attempt. */
  | { readonly kind: "closed"; readonly session: number }
  /** The state machine of this replica has failed. Other replicas may continue. */
  | { readonly kind: "halted"; readonly reason: string };

/** Receives the replies to one request or read, in the order of its commands. */
export interface ReplyVisitor {
  /** The machine's reply, which is valid only during the call. */
  reply(index: number, reply: ByteReader): void;
  /** There is no reply to the command. */
  refused(index: number, reason: string, refusal: Refusal): void;
}

/** Reads replies, one after the other. */
export class ReplyReader {
  readonly #reader = new ByteReader(new Uint8Array(0));
  readonly #reply = new ByteReader(new Uint8Array(0));
  #repliesAt = 0;
  #count = 0;

  /**
   * Reads and checks a reply. The replies to its commands can be visited until the next one is read. @throws
   * DecodeError
   */
  read(bytes: Uint8Array): Reply {
    const reader = this.#reader;
    reader.reset(bytes);
    this.#count = 0;
    const reply = readReply(reader);
    this.#repliesAt = reader.offset;
    const count = "count" in reply ? reply.count : 0;
    for (let i = 0; i < count; i++) {
      if (outcomes[reader.u8("outcome")] === undefined) {
        throw new DecodeError("outcome", reader.offset - 1, `a number below ${outcomes.length}`);
      }
      reader.skip(reader.u32("reply length"), "reply");
    }
    reader.end(reply.kind);
    this.#count = count;
    return reply;
  }

  /** Visits the replies of the `done` or `read` that was read last. */
  visit(visitor: ReplyVisitor): void {
    // `read` has already checked these bytes.
    const { numbers } = this.#reader;
    const reply = this.#reply;
    let at = this.#repliesAt;
    for (let i = 0; i < this.#count; i++) {
      const outcome = outcomes[numbers.getUint8(at)] ?? "done";
      const start = at + replyStartBytes;
      at = start + numbers.getUint32(at + 1, true);
      reply.resetWithin(this.#reader, start, at);
      if (outcome === "done") visitor.reply(i, reply);
      else visitor.refused(i, utf8Text(reply.rawText(at - start, "reason")), outcome);
    }
  }
}

function readReply(reader: ByteReader): Reply {
  const at = reader.offset;
  const number = reader.u8("reply kind");
  const kind = kinds[number];
  switch (kind) {
    case "opened":
      return { kind, nonce: reader.integer("nonce"), session: reader.integer("session") };
    case "done": {
      const session = reader.integer("session");
      return { kind, session, sequence: reader.integer("sequence"), count: reader.u32("reply count") };
    }
    case "outOfOrder": {
      const session = reader.integer("session");
      return { kind, session, sequence: reader.integer("sequence"), expected: reader.integer("expected") };
    }
    case "expired":
      return { kind, session: reader.integer("session"), sequence: reader.integer("sequence") };
    case "read":
      return { kind, sequence: reader.integer("sequence"), count: reader.u32("reply count") };
    case "closed":
      return { kind, session: reader.integer("session") };
    case "halted":
      return { kind, reason: utf8Text(reader.text("reason")) };
    default:
      throw new DecodeError("reply kind", at, `0 to ${kinds.length - 1}, got ${number}`);
  }
}

export function encodeOpened(nonce: number, session: number): Uint8Array {
  const writer = started("opened", 17);
  writer.integer(nonce);
  writer.integer(session);
  return writer.take();
}

export function encodeOutOfOrder(session: number, sequence: number, expected: number): Uint8Array {
  const writer = started("outOfOrder", 25);
  writer.integer(session);
  writer.integer(sequence);
  writer.integer(expected);
  return writer.take();
}

export function encodeExpired(session: number, sequence: number): Uint8Array {
  const writer = started("expired", 17);
  writer.integer(session);
  writer.integer(sequence);
  return writer.take();
}

export function encodeClosed(session: number): Uint8Array {
  const writer = started("closed", 9);
  writer.integer(session);
  return writer.take();
}

export function encodeHalted(reason: string): Uint8Array {
  const writer = started("halted", 64);
  writer.text(utf8Bytes(reason.slice(0, mostReasonLength)));
  return writer.take();
}

export function beginDone(writer: ByteWriter, session: number, sequence: number, count: number): void {
  writer.clear();
  writer.reserve(doneStartBytes);
  const { numbers } = writer;
  numbers.setUint8(0, kinds.indexOf("done"));
  setIntegerAt(numbers, 1, session);
  setIntegerAt(numbers, 9, sequence);
  numbers.setUint32(17, count, true);
}

export function beginRead(writer: ByteWriter, sequence: number, count: number): void {
  writer.clear();
  writer.u8(kinds.indexOf("read"));
  writer.integer(sequence);
  writer.u32(count);
}

/** Begins the reply to a command. Returns its offset, which `endReply` and `refuse` need. */
export function beginReply(writer: ByteWriter): number {
  const at = writer.reserve(replyStartBytes);
  writer.memory[at] = isDone;
  return at;
}

export function endReply(writer: ByteWriter, at: number): void {
  writer.setU32(at + 1, writer.length - at - replyStartBytes);
}

/** A machine's reason for a refusal may be long, but a reply must fit into a frame. */
const mostReasonLength = 1000;

/** Replaces the reply that began at `at` by the reason for a refusal. */
export function refuse(writer: ByteWriter, at: number, refusal: Refusal, reason: string): void {
  writer.truncate(at);
  writer.u8(outcomes.indexOf(refusal));
  writer.text(utf8Bytes(reason.slice(0, mostReasonLength)));
}

function started(kind: Reply["kind"], sizeBytes: number): ByteWriter {
  const writer = new ByteWriter(sizeBytes);
  writer.u8(kinds.indexOf(kind));
  return writer;
}
