/**
 * A frame contains many envelopes for one endpoint in one buffer, because passing a buffer to another thread or machine
 * costs far more than its contents.
 *
 *     header, 20 bytes     magic u8 · version u8 · flags u8 · zero u8 · group u32 · envelopes u32 · body bytes u32 ·
 *                          checksum u32
 *     body                 envelopes, each: from u32 · to u32 · message bytes u32 · message
 *
 * The checksum is the CRC-32C of the preceding header fields and the body; it is 0 without the flag. Frames between
 * threads of one process have no checksum; all others do.
 */
import { isAddress, limits, type Address } from "@synod/protocol/internal";
import { ByteReader, ByteWriter, referredBytes, type Reference } from "./bytes.ts";
import type { Codec } from "./codec.ts";
import { joinedParts, type Slab } from "./copying.ts";
import { crc32c } from "./crc32c.ts";
import { DecodeError } from "./decode-error.ts";

const magic = 0xd5;
const version = 1;
const checksummed = 1;

const groupAt = 4;
const countAt = 8;
const bodyBytesAt = 12;
const checksumAt = 16;
const headerBytes = 20;
const envelopeBytes = 12;

export interface FrameOptions {
  /** The group of the envelopes, from 0 to 2^32 - 1. Several groups may share a process. */
  readonly group: number;
  /** Whether the frame carries a checksum. */
  readonly checksum: boolean;
  /** The largest frame; `limits.frameBytes` by default. */
  readonly frameBytes?: number | undefined;
  /** The memory into which frames are copied. Without it, each frame has its own buffer, which can be transferred. */
  readonly slab?: Slab | undefined;
  /**
   * Whether frames are views of the writer's own buffer, which the next frame overwrites. For callers that copy each
   * frame immediately.
   */
  readonly lends?: boolean | undefined;
}

/**
 * After a frame, the writer frees a buffer that has grown beyond this size. It keeps a smaller one, because growing
 * again would cost more.
 */
const keptBytes = 8 * 1024 * 1024;
const firstBytes = 1024;
/**
 * A frame of this size accepts no more envelopes. So a large value travels alone, and keeping it in memory keeps no
 * other values that arrived in the same buffer.
 */
const fullBytes = 64 * 1024;

/** Collects envelopes in frames, one frame after the other. */
export class FrameWriter<Message> {
  readonly #codec: Codec<Message>;
  readonly #options: FrameOptions;
  readonly #writer = new ByteWriter(firstBytes);
  /** The number of envelopes in the frame so far. */
  count = 0;
  /** Whether the receiver need not be woken for the frame. The sender sets this. */
  mayWait = false;

  constructor(codec: Codec<Message>, options: FrameOptions) {
    if (!isU32(options.group)) throw new RangeError(`group ${options.group}: expected 0 to 2^32 - 1`);
    this.#codec = codec;
    this.#options = options;
    // Without a checksum, long fields can be passed on without a copy.
    if (!options.checksum) this.#writer.refersFrom = referredBytes;
    this.#writer.reserve(headerBytes);
  }

  /** The size of the frame so far. */
  get sizeBytes(): number {
    return this.#writer.length + this.#writer.referredBytes;
  }

  /**
   * Adds an envelope.
   *
   * @returns false when it does not fit: take the frame, then add the envelope again
   * @throws RangeError when the envelope is too large for any frame, or an address belongs to no role
   */
  add(from: Address, to: Address, message: Message): boolean {
    if (!isAddress(from) || !isAddress(to))
      throw new RangeError(`addresses ${from} and ${to}: one of them belongs to no role`);
    const writer = this.#writer;
    const begun = writer.length + writer.referredBytes;
    if (this.count > 0 && begun >= fullBytes) return false;
    const { frameBytes = limits.frameBytes } = this.#options;
    const start = writer.reserve(envelopeBytes);
    let whole = false;
    try {
      this.#codec.encode(writer, message);
      whole = writer.length + writer.referredBytes <= frameBytes;
    } finally {
      if (!whole) writer.truncate(start);
    }
    if (whole) {
      writer.numbers.setUint32(start, from, true);
      writer.numbers.setUint32(start + 4, to, true);
      writer.numbers.setUint32(start + 8, writer.length + writer.referredBytes - begun - envelopeBytes, true);
      this.count += 1;
    } else if (this.count === 0) {
      throw new RangeError(`a message to ${to} does not fit into a frame of ${frameBytes} bytes`);
    }
    return whole;
  }

  /**
   * Returns the frame in parts, and begins the next one. Long fields are parts of their own. The caller must copy the
   * parts immediately, because the next frame overwrites them.
   */
  takeParts(): readonly Uint8Array[] {
    const { checksum, group } = this.#options;
    const writer = this.#writer;
    const { numbers, length, referredBytes: elsewhere } = writer;
    numbers.setUint32(0, magic | (version << 8) | ((checksum ? checksummed : 0) << 16), true);
    numbers.setUint32(groupAt, group, true);
    numbers.setUint32(countAt, this.count, true);
    numbers.setUint32(bodyBytesAt, length + elsewhere - headerBytes, true);
    numbers.setUint32(checksumAt, checksum ? frameChecksum(writer.memory.subarray(0, length)) : 0, true);
    this.count = 0;
    const parts = writer.parts();
    if (length > keptBytes) writer.take(firstBytes);
    writer.clear();
    writer.reserve(headerBytes);
    return parts;
  }

  /** Returns the frame, and begins the next one. */
  take(): Uint8Array<ArrayBuffer> {
    const { slab, lends } = this.#options;
    const { memory } = this.#writer;
    const parts = this.takeParts();
    if (parts.length > 1) return joinedParts(parts);
    const view = memory.subarray(0, parts[0]?.length);
    // If the frame fills the whole buffer, it is copied, because the transport might transfer the buffer. The copy
    // takes no longer than clearing a new buffer would (about 8 µs for 40 kB), and leaves no unused space in a frame
    // whose values the receiver keeps.
    return lends === true && view.length < memory.length ? view : (slab?.copy(view) ?? view.slice());
  }
}

export interface ReadFrameOptions {
  /** Whether to refuse frames without a checksum. A checksum is always verified if there is one. */
  readonly requireChecksum: boolean;
  /** Refuse frames of other groups. */
  readonly group?: number;
  /**
   * Decides whether a sender is valid for the path on which the frame arrived. If any envelope has an invalid sender,
   * the whole frame is refused.
   *
   * @param path as the caller of `read` names it
   */
  readonly isSender?: (address: Address, path: number) => boolean;
}

const nothing = new Uint8Array(0);
const noReferences: readonly Reference[] = [];

/** The envelopes of a frame that have been read so far, as a linked list: most frames have only one. */
interface ReadEnvelope<Message> {
  readonly from: Address;
  readonly to: Address;
  readonly message: Message;
  next: ReadEnvelope<Message> | undefined;
}

/** Reads frames, one after the other. */
export class FrameReader<Message> {
  readonly #codec: Codec<Message>;
  readonly #options: ReadFrameOptions;
  readonly #reader = new ByteReader(nothing);

  constructor(codec: Codec<Message>, options: ReadFrameOptions) {
    this.#codec = codec;
    this.#options = options;
  }

  /**
   * Reads a frame. Everything is checked before the first call of `visit`, so a frame is applied completely or not at
   * all. Byte arrays in the messages are views of the frame.
   *
   * @param path the path on which it arrived, for `isSender`
   * @param references the fields that were not copied into the frame, in order: threads share the memory where they are
   * @throws DecodeError when anything in the frame is invalid; `visit` was then not called
   */
  read(
    frame: Uint8Array,
    visit: (from: Address, to: Address, message: Message) => void,
    path = 0,
    references = noReferences,
  ): void {
    const reader = this.#reader;
    reader.reset(frame, headerBytes);
    if (references.length + reader.referencesLeft > 0) reader.refer(references);
    /** Where the frame would end if the references that are not read yet were in it. */
    let wholeEnd = frame.length;
    for (const { bytes } of references) wholeEnd += bytes.length;
    const { numbers } = reader;
    const count = readHeader(frame, numbers, this.#options, wholeEnd);
    let first: ReadEnvelope<Message> | undefined;
    let last: ReadEnvelope<Message> | undefined;
    for (let i = 0; i < count; i++) {
      const at = reader.offset;
      const start = at + envelopeBytes;
      if (start > frame.length) {
        throw new DecodeError("envelope from", at, `${envelopeBytes} bytes of an envelope, got ${frame.length - at}`);
      }
      const from = numbers.getUint32(at, true);
      const to = numbers.getUint32(at + 4, true);
      const end = start + numbers.getUint32(at + 8, true);
      if (!isAddress(from)) throw new DecodeError("envelope from", at, `an address of a role, got ${from}`);
      if (this.#options.isSender?.(from, path) === false) {
        throw new DecodeError("envelope from", at, `an address of its sender, got ${from}`);
      }
      if (!isAddress(to)) throw new DecodeError("envelope to", at + 4, `an address of a role, got ${to}`);
      if (end > wholeEnd) throw new DecodeError("message", start, `${end - start} bytes, got ${wholeEnd - start}`);
      reader.offset = start;
      reader.endOffset = end;
      const envelope = { from, to, message: this.#codec.decode(reader), next: undefined };
      if (last === undefined) first = envelope;
      else last.next = envelope;
      last = envelope;
      reader.end("message");
      wholeEnd -= end - reader.offset;
    }
    const at = reader.offset;
    if (at < wholeEnd) throw new DecodeError("frame", at, `the end, got ${wholeEnd - at} more bytes`);
    if (reader.referencesLeft > 0) throw new DecodeError("frame", at, "a field for each reference");
    for (let each = first; each !== undefined; each = each.next) visit(each.from, each.to, each.message);
  }
}

/** Reads a single frame, as a `FrameReader` does. */
export function readFrame<Message>(
  codec: Codec<Message>,
  frame: Uint8Array,
  options: ReadFrameOptions,
  visit: (from: Address, to: Address, message: Message) => void,
  references?: readonly Reference[],
): void {
  new FrameReader(codec, options).read(frame, visit, 0, references);
}

/** Checks the header and the checksum. Returns the number of envelopes. */
function readHeader(frame: Uint8Array, numbers: DataView, options: ReadFrameOptions, length: number): number {
  if (length > limits.frameBytes)
    throw new DecodeError("frame", 0, `at most ${limits.frameBytes} bytes, got ${length}`);
  const flags = frame[2] ?? 0;
  if (frame[0] !== magic) throw new DecodeError("frame magic", 0, `${magic}, got ${frame[0]}`);
  if (frame[1] !== version) throw new DecodeError("frame version", 1, `${version}, got ${frame[1]}`);
  if (flags > checksummed) throw new DecodeError("frame flags", 2, `0 or 1, got ${flags}`);
  if (options.requireChecksum && flags !== checksummed) {
    throw new DecodeError("frame flags", 2, "a frame with a checksum");
  }
  if (frame[3] !== 0) throw new DecodeError("frame zero", 3, `0, got ${frame[3]}`);
  if (length < headerBytes) throw new DecodeError("frame", length, `a header of ${headerBytes} bytes`);
  const group = numbers.getUint32(groupAt, true);
  if (options.group !== undefined && group !== options.group) {
    throw new DecodeError("frame group", groupAt, `group ${options.group}, got ${group}`);
  }
  const bodyBytes = numbers.getUint32(bodyBytesAt, true);
  if (bodyBytes !== length - headerBytes) {
    throw new DecodeError("frame body length", bodyBytesAt, `${length - headerBytes} bytes, got ${bodyBytes}`);
  }
  const checksum = numbers.getUint32(checksumAt, true);
  const expected = flags === checksummed ? frameChecksum(frame) : 0;
  if (checksum !== expected) throw new DecodeError("frame checksum", checksumAt, `${expected}, got ${checksum}`);
  return numbers.getUint32(countAt, true);
}

function frameChecksum(frame: Uint8Array): number {
  return crc32c(frame, headerBytes, frame.length, crc32c(frame, 0, checksumAt));
}

function isU32(value: number): boolean {
  return Number.isInteger(value) && value >= 0 && value < 2 ** 32;
}
