/**
 * The headers of HTTP/2, compressed according to RFC 7541 (HPACK): after a header was sent once, a number replaces it.
 */
import { ConnectionError, errorCodes } from "./errors.ts";
import { readHuffman } from "./huffman.ts";
import { unpooled } from "../unpooled.ts";

export interface Header {
  readonly name: string;
  readonly value: string;
  /** Whether a client has sent characters that HTTP does not allow (RFC 9113, section 8.2.1). */
  readonly isMalformed?: true;
}

const validName = /^:?[!-9;-@[-~]+$/;
const invalidInValue = /[\0\n\r]/;

/** Headers that both ends know from the beginning, numbered from 1 (appendix A). */
const known: readonly Header[] = [
  ":authority",
  ":method GET",
  ":method POST",
  ":path /",
  ":path /index.html",
  ":scheme http",
  ":scheme https",
  ...["200", "204", "206", "304", "400", "404", "500"].map((status) => `:status ${status}`),
  "accept-charset",
  "accept-encoding gzip, deflate",
  ..."accept-language accept-ranges accept access-control-allow-origin age allow authorization cache-control".split(
    " ",
  ),
  ..."content-disposition content-encoding content-language content-length content-location content-range".split(" "),
  ..."content-type cookie date etag expect expires from host if-match if-modified-since if-none-match".split(" "),
  ..."if-range if-unmodified-since last-modified link location max-forwards proxy-authenticate".split(" "),
  ..."proxy-authorization range referer refresh retry-after server set-cookie strict-transport-security".split(" "),
  ..."transfer-encoding user-agent vary via www-authenticate".split(" "),
].map((text) => {
  const [name = "", ...value] = text.split(" ");
  return { name, value: value.join(" ") };
});

/** The size of the table of remembered headers, and the size of each entry in addition to its text (section 4.1). */
const usualTableBytes = 4096;
const headerBytes = 32;
/** The largest size of the headers of one request, without compression. */
export const mostHeaderBytes = 64 * 1024;

/** The largest block that is compared with the next one. */
const mostRepeatedBytes = 256;

const noBlock: Buffer = Buffer.alloc(0);

/** Decodes the headers of a client. */
export class HeaderReader {
  /** The remembered headers, the newest last. */
  readonly #recent: Header[] = [];
  #recentBytes = 0;
  #tableBytes = usualTableBytes;
  /** Whether the present block has changed the remembered headers. */
  #hasChanged = false;
  #block = noBlock;
  #at = 0;
  /** The last block, with its headers, if it still means the same. A client repeats it for each call of the same method. */
  #last: { readonly block: Uint8Array; readonly headers: readonly Header[] } | undefined;

  /** @throws ConnectionError */
  read(block: Buffer): readonly Header[] {
    if (this.#last !== undefined && isSame(this.#last.block, block)) return this.#last.headers;
    this.#last = undefined;
    this.#hasChanged = false;
    const headers = this.#decode(block);
    // A view would keep everything in memory that was received with it.
    this.#block = noBlock;
    if (!this.#hasChanged && block.length <= mostRepeatedBytes) this.#last = { block: new Uint8Array(block), headers };
    return headers;
  }

  #decode(block: Buffer): readonly Header[] {
    this.#block = block;
    this.#at = 0;
    const headers: Header[] = [];
    let sizeBytes = 0;
    while (this.#at < block.length) {
      const first = block[this.#at] ?? 0;
      // The first bits determine the kind of the header: section 6.
      if (first >= 128) headers.push(this.#numbered(this.#integer(127)));
      else if (first >= 64) headers.push(this.#remember(this.#literal(63)));
      else if (first >= 32) {
        if (headers.length > 0) throw malformed("the size of the table changes after a header");
        this.#resize(this.#integer(31));
        continue;
      } else headers.push(this.#literal(15));
      sizeBytes += sizeOf(headers.at(-1));
      if (sizeBytes > mostHeaderBytes) throw new ConnectionError(errorCodes.enhanceYourCalm, "too many headers");
    }
    return headers;
  }

  #numbered(number: number): Header {
    const behind = number - known.length;
    const found = behind > 0 ? this.#recent[this.#recent.length - behind] : known[number - 1];
    if (found === undefined) throw malformed(`no header has the number ${number}`);
    return found;
  }

  #literal(mask: number): Header {
    const number = this.#integer(mask);
    const name = number === 0 ? this.#text() : this.#numbered(number).name;
    const value = this.#text();
    // The check is here so that it is not repeated for a remembered header.
    return validName.test(name) && !invalidInValue.test(value) ? { name, value } : { name, value, isMalformed: true };
  }

  #remember(header: Header): Header {
    this.#hasChanged = true;
    this.#recent.push(header);
    this.#recentBytes += sizeOf(header);
    this.#forget();
    return header;
  }

  #resize(sizeBytes: number): void {
    if (sizeBytes > usualTableBytes) throw malformed("the header table is larger than allowed");
    this.#tableBytes = sizeBytes;
    this.#hasChanged = true;
    this.#forget();
  }

  #forget(): void {
    while (this.#recentBytes > this.#tableBytes) this.#recentBytes -= sizeOf(this.#recent.shift());
  }

  /** Reads a number that begins in the bits of `mask` (section 5.1). */
  #integer(mask: number): number {
    const bits = this.#next() & mask;
    if (bits < mask) return bits;
    let integer = mask;
    for (let factor = 1; factor < 2 ** 28; factor *= 128) {
      const byte = this.#next();
      integer += (byte & 127) * factor;
      if (byte < 128) return integer;
    }
    throw malformed("a number is too large");
  }

  #text(): string {
    const isShortened = (this.#block[this.#at] ?? 0) >= 128;
    const length = this.#integer(127);
    const start = this.#at;
    this.#at += length;
    if (this.#at > this.#block.length) throw malformed("a header is cut off");
    if (!isShortened) return this.#block.toString("latin1", start, this.#at);
    const text = readHuffman(this.#block, start, this.#at);
    if (text === undefined) throw malformed("a text is not valid Huffman code");
    return text;
  }

  #next(): number {
    const byte = this.#block[this.#at];
    if (byte === undefined) throw malformed("a header is cut off");
    this.#at += 1;
    return byte;
  }
}

/** For so few bytes, a loop is faster than `equals`. */
function isSame(one: Uint8Array, other: Uint8Array): boolean {
  if (one.length !== other.length) return false;
  for (let at = 0; at < one.length; at++) if (one[at] !== other[at]) return false;
  return true;
}

function sizeOf({ name, value }: Header = { name: "", value: "" }): number {
  return name.length + value.length + headerBytes;
}

function malformed(why: string): ConnectionError {
  return new ConnectionError(errorCodes.compression, why);
}

/** Headers of nearly all answers. Each connection sends them once, and then only their numbers. */
const usual: readonly string[] = ["content-type application/grpc", "grpc-status 0"];

/** Encodes the headers of a server. */
export class HeaderWriter {
  /** The usual headers that the client remembers, in the order of sending. */
  readonly #told: string[] = [];
  #mayTell = true;
  /** The first bytes of the next block. */
  #before: readonly number[] = [];
  /** The encoded form of header lists that are sent repeatedly. It is valid until the client remembers more headers. */
  #written = new WeakMap<readonly Header[], Buffer>();

  /** The client has set the size of its table of remembered headers. */
  resize(sizeBytes: number): void {
    if (sizeBytes >= usualTableBytes || !this.#mayTell) return;
    this.#mayTell = false;
    this.#told.length = 0;
    this.#written = new WeakMap();
    // The client must remember no headers.
    this.#before = [32];
  }

  write(headers: readonly Header[]): Buffer {
    const written = this.#written.get(headers);
    if (written !== undefined) return written;
    const before = this.#before;
    const told = this.#told.length;
    const bytes = [...before];
    this.#before = [];
    for (const { name, value } of headers) {
      const header = `${name} ${value}`;
      const place = this.#told.indexOf(header);
      if (header === ":status 200") bytes.push(128 + 8);
      else if (place >= 0) bytes.push(128 + known.length + this.#told.length - place);
      else {
        const isTold = this.#mayTell && usual.includes(header);
        if (isTold) this.#told.push(header);
        bytes.push(isTold ? 64 : 0);
        writeText(bytes, name);
        writeText(bytes, value);
      }
    }
    const block = unpooled(bytes);
    if (this.#told.length > told) this.#written = new WeakMap();
    else if (before.length === 0) this.#written.set(headers, block);
    return block;
  }
}

function writeText(bytes: number[], text: string): void {
  const encoded = Buffer.from(text, "latin1");
  let { length } = encoded;
  if (length < 127) bytes.push(length);
  else {
    bytes.push(127);
    for (length -= 127; length > 127; length = Math.floor(length / 128)) bytes.push((length % 128) + 128);
    bytes.push(length);
  }
  for (const byte of encoded) bytes.push(byte);
}
