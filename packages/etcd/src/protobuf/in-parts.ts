/** Encodes a message of any size part by part, and lets other work run in between. */
import { scheduler, stepBytes, stepCount } from "../scheduler.ts";
import { encodeField, encodeFieldHead, encodeIfShort } from "./encode.ts";
import type { List, MessageType, NamedField } from "./message.ts";

interface Encoded {
  readonly parts: Buffer[];
  sizeBytes: number;
}

/** The parts of the same bytes as `encode` writes. */
export async function encodeInParts<Written>(
  type: MessageType<unknown, Written>,
  message: Written,
): Promise<readonly Buffer[]> {
  return (await encodeMessage(type, message as object)).parts;
}

async function encodeMessage(type: MessageType, message: object): Promise<Encoded> {
  const encoded: Encoded = { parts: [], sizeBytes: 0 };
  for (const field of type.fields) {
    const value: unknown = Reflect.get(message, field.name);
    if (value === undefined) continue;
    if (field.isRepeated) await encodeList(field, value as List, encoded);
    else await encodeValue(field, value, encoded);
  }
  return encoded;
}

async function encodeList(field: NamedField, list: List, into: Encoded): Promise<void> {
  const short: Buffer[] = [];
  let shortBytes = 0;
  const join = (): void => {
    add(into, Buffer.concat(short.splice(0), shortBytes));
    shortBytes = 0;
  };
  for (let index = 0; index < list.length; index++) {
    const value = list.at(index);
    const bytes = encodeIfShort(field, value);
    if (bytes !== undefined) {
      short.push(bytes);
      shortBytes += bytes.length;
      if (shortBytes < stepBytes && short.length < stepCount) continue;
    }
    join();
    await (bytes === undefined ? encodeValue(field, value, into) : scheduler.wait());
  }
  join();
}

async function encodeValue(field: NamedField, value: unknown, into: Encoded): Promise<void> {
  if (field.kind !== "message") return add(into, encodeField(field, value));
  const inner = await encodeMessage(field.inner(), value as object);
  add(into, encodeFieldHead(field, inner.sizeBytes));
  for (const part of inner.parts) add(into, part);
}

function add(into: Encoded, part: Buffer): void {
  if (part.length > 0) into.parts.push(part);
  into.sizeBytes += part.length;
}
