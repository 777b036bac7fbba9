/**
 * The bytes of requests and answers, as far as exhibits change them. The formats are in
 * packages/replica/src/entries.ts and replies.ts.
 */
import { ByteReader } from "@synod/wire";

const requestKind = 1;
const closeKind = 3;
const openedKind = 0;
const doneKind = 1;

/** A request in a chosen value. */
export interface FoundRequest {
  readonly client: number;
  readonly replyTo: number;
  readonly session: number;
  readonly sequence: number;
  /** The offsets of its commands in the value. Each command has its length in 4 bytes in front. */
  readonly start: number;
  readonly end: number;
  readonly count: number;
}

/** The requests of a value, in order. @throws DecodeError */
export function requestsOf(value: Uint8Array): readonly FoundRequest[] {
  return entriesOf(value).requests;
}

/** The sessions that a value closes. @throws DecodeError */
export function closedBy(value: Uint8Array): readonly number[] {
  return entriesOf(value).closed;
}

function entriesOf(value: Uint8Array): {
  readonly requests: readonly FoundRequest[];
  readonly closed: readonly number[];
} {
  const requests: FoundRequest[] = [];
  const closed: number[] = [];
  const reader = new ByteReader(value);
  while (reader.remaining > 0) {
    const sizeBytes = reader.u32("entry size");
    const end = reader.offset + sizeBytes;
    const kind = reader.u8("kind");
    const client = reader.u32("client");
    const replyTo = reader.u32("reply to");
    if (kind === requestKind) {
      const session = reader.integer("session");
      const sequence = reader.integer("sequence");
      reader.integer("acknowledged");
      const count = reader.u32("command count");
      requests.push({ client, replyTo, session, sequence, start: reader.offset, end, count });
    }
    if (kind === closeKind) closed.push(reader.integer("session"));
    reader.seek(end, "entry");
  }
  return { requests, closed };
}

/** The answer to a request that was run. */
export interface DoneReply {
  readonly session: number;
  readonly sequence: number;
}

export function readDone(reply: Uint8Array): DoneReply | undefined {
  const reader = new ByteReader(reply);
  if (reader.u8("kind") !== doneKind) return undefined;
  return { session: reader.integer("session"), sequence: reader.integer("sequence") };
}

/** The same answer, changed to belong to another request. */
export function doneFor(reply: Uint8Array, { session, sequence }: DoneReply): Uint8Array {
  const bytes = reply.slice();
  const view = new DataView(bytes.buffer);
  setInteger(view, 1, session);
  setInteger(view, 9, sequence);
  return bytes;
}

/** The answer to the opening of a session, with another session in it. Other replies stay unchanged. */
export function openedAs(reply: Uint8Array, sessionFor: (session: number) => number): Uint8Array {
  const reader = new ByteReader(reply);
  if (reader.u8("kind") !== openedKind) return reply;
  reader.integer("nonce");
  const at = reader.offset;
  const bytes = reply.slice();
  setInteger(new DataView(bytes.buffer), at, sessionFor(reader.integer("session")));
  return bytes;
}

/** Writes a safe integer from 0 in 8 bytes. */
function setInteger(view: DataView, at: number, value: number): void {
  view.setUint32(at, value % 2 ** 32, true);
  view.setUint32(at + 4, Math.floor(value / 2 ** 32), true);
}
