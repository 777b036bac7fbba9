/**
 * As much of protobuf as the clients of the test need. They share no code with the server, so that a mistake there cannot
 * hide itself. Texts are byte strings.
 */

/** A message, by the numbers of its fields. */
export interface Fields {
  readonly [field: number]: Value | readonly Value[] | undefined;
}

type Value = number | bigint | boolean | string | Buffer | Fields;

const wireType = { varint: 0n, bytes: 2n } as const;

export function encode(message: Fields): Buffer {
  const parts = Object.entries(message).flatMap(([field, values]: [string, Fields[number]]) =>
    [values ?? []].flat().flatMap((value: Value) => {
      const tag = BigInt(field) << 3n;
      if (typeof value !== "string" && typeof value !== "object") return [varint(tag), varint(BigInt(value))];
      const bytes =
        typeof value === "string" ? Buffer.from(value, "latin1") : Buffer.isBuffer(value) ? value : encode(value);
      return [varint(tag | wireType.bytes), varint(BigInt(bytes.length)), bytes];
    }),
  );
  return Buffer.concat(parts);
}

function varint(number: bigint): Buffer {
  const bytes: number[] = [];
  let rest = BigInt.asUintN(64, number);
  for (; rest > 127n; rest >>= 7n) bytes.push(Number(rest & 127n) | 128);
  return Buffer.from([...bytes, Number(rest)]);
}

/** A message that was received. A missing field is 0 or empty. */
export class Message {
  readonly #numbers = new Map<number, bigint>();
  readonly #parts: (readonly [field: number, bytes: Buffer])[] = [];

  /** @throws RangeError */
  constructor(bytes: Buffer) {
    let at = 0;
    const next = (): bigint => {
      const byte = bytes.readUInt8(at++);
      return BigInt(byte & 127) | (byte > 127 ? next() << 7n : 0n);
    };
    while (at < bytes.length) {
      const tag = next();
      const number = next();
      const field = Number(tag >> 3n);
      const type = tag & 7n;
      if (type === wireType.varint) this.#numbers.set(field, BigInt.asIntN(64, number));
      else if (type === wireType.bytes) this.#parts.push([field, bytes.subarray(at, (at += Number(number)))]);
      else throw new RangeError(`field ${field} of an answer has the wire type ${type}, which etcd does not use`);
    }
    if (at > bytes.length) throw new RangeError("an answer is cut off");
  }

  bigint(field: number): bigint {
    return this.#numbers.get(field) ?? 0n;
  }

  number(field: number): number {
    return Number(this.bigint(field));
  }

  flag(field: number): boolean {
    return this.bigint(field) !== 0n;
  }

  bytes(field: number): Buffer {
    return this.#all(field).at(-1) ?? Buffer.alloc(0);
  }

  text(field: number): string {
    return this.bytes(field).toString("latin1");
  }

  texts(field: number): readonly string[] {
    return this.#all(field).map((bytes) => bytes.toString("latin1"));
  }

  message(field: number): Message | undefined {
    return this.messages(field).at(-1);
  }

  messages(field: number): readonly Message[] {
    return this.#all(field).map((bytes) => new Message(bytes));
  }

  #all(field: number): readonly Buffer[] {
    return this.#parts.filter(([number]) => number === field).map(([, bytes]) => bytes);
  }
}
