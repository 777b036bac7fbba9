/**
 * Callers use keys and values as text or bytes; messages contain bytes.
 */
import { CommandRefused, UnreadableReply } from "@synod/calls/internal";
import { limits } from "@synod/protocol";
import { LimitError, NotText } from "@synod/replica";
import { illFormed } from "@synod/replica/internal";
import { readValue } from "@synod/store";
import { keyData, largeValueData, valueData } from "@synod/store/internal";
import type { ByteReader } from "@synod/wire";

/**
 * Returns the argument if it is valid text or bytes.
 *
 * @throws CommandRefused for a text with half a surrogate pair, which its type does not exclude
 */
export function sound<Given>(field: string, given: Given): Given {
  const fault = typeof given === "string" ? illFormed(field, given) : undefined;
  if (fault !== undefined) throw new CommandRefused({ message: fault, outcome: "refused" });
  return given;
}

/** Copies the bytes, because the caller may change them. @throws CommandRefused, LimitError, TypeError */
export function encodeKey(key: string | Uint8Array): Uint8Array {
  return new Uint8Array(keyData(sound("key", key)));
}

/** Copies the bytes, because the caller may change them. @throws CommandRefused, LimitError, TypeError */
export function encodeValue(value: string | Uint8Array): Uint8Array {
  return new Uint8Array(largeValueData(sound("value", value)));
}

/** For a call that uses a key or value later, because the caller may change its bytes. Anything else is left to be checked then. */
export function copyOf<Given>(given: Given): Given | Uint8Array {
  return given instanceof Uint8Array ? new Uint8Array(given) : given;
}

/** `encodeKey` for the services without revisions, which have lower limits. */
export function encodeShortKey(key: string | Uint8Array): Uint8Array {
  const bytes = encodeKey(key);
  if (bytes.length > limits.keyBytes) throw new LimitError("keyBytes", bytes.length);
  return bytes;
}

/** `encodeValue` for the services without revisions. */
export function encodeShortValue(value: string | Uint8Array): Uint8Array {
  return new Uint8Array(valueData(sound("value", value)));
}

const decoder = new TextDecoder("utf-8", { ignoreBOM: true, fatal: true });

/** @param asBytes the method that reads any value. @throws UnreadableReply if the bytes are not UTF-8 */
export function decodeText(bytes: Uint8Array, asBytes: string): string {
  try {
    return decoder.decode(bytes);
  } catch (cause) {
    if (cause instanceof TypeError) throw notText(cause, asBytes);
    throw cause;
  }
}

/** Decodes UTF-8; undefined when the bytes are invalid. */
export function exactText(bytes: Uint8Array): string | undefined {
  try {
    return decoder.decode(bytes);
  } catch (failure) {
    if (failure instanceof TypeError) return undefined;
    throw failure;
  }
}

/** The value of a key in the machine's answer. @throws UnreadableReply when it is not UTF-8; DecodeError */
export function readText(reply: ByteReader): string | undefined {
  try {
    return readValue(reply);
  } catch (cause) {
    if (cause instanceof NotText) throw notText(cause, "getBytes");
    throw cause;
  }
}

function notText(cause: unknown, asBytes: string): UnreadableReply {
  return new UnreadableReply({
    message: `the stored bytes are not text in UTF-8: read them with ${asBytes}`,
    cause,
  });
}
