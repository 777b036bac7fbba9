/**
 * The snapshot of a `jsonMachine`. Properties keep the order in which they were added, because a machine may depend on it.
 *
 *     snapshot    size u32 | an array with the state, as a value
 *                 size u32 | the state as text, which begins with "["
 */
import { partBytes, PartsReader, textOf, utf8, wantsEarlierSnapshot } from "@synod/replica/internal";
import { readValue, writeExact } from "@synod/values/internal";
import { ByteReader, ByteWriter, DecodeError } from "@synod/wire";
import { decodeState, encodeState } from "./state-text.ts";

const textStart = "[".charCodeAt(0);

/** Encodes the state at once, so that later commands do not change the parts. */
export function snapshotOf(state: unknown): Iterable<Uint8Array> {
  const writer = new ByteWriter();
  writer.bytes(wantsEarlierSnapshot() ? utf8(encodeState(state)) : bytesOf(state));
  return cut(writer.view());
}

/** The state itself is not checked. @throws DecodeError */
export function readSnapshot<State>(parts: Iterable<Uint8Array>): State {
  const snapshot = new PartsReader(parts);
  const bytes = snapshot.bytes("state");
  snapshot.end("snapshot");
  if (bytes[0] === textStart) return decodeState(textOf(bytes));
  const reader = new ByteReader(bytes);
  const root = readValue(reader);
  reader.end("state");
  if (!Array.isArray(root) || root.length !== 1) throw new DecodeError("state", 0, "an array with the state");
  return root[0];
}

function bytesOf(state: unknown): Uint8Array {
  const writer = new ByteWriter();
  try {
    writeExact(writer, [state]);
    return writer.view();
  } catch (failure) {
    if (!(failure instanceof TypeError)) throw failure;
    // A state may have arrays with further properties, or with millions of holes. Only the text keeps those.
    return utf8(encodeState(state));
  }
}

function* cut(bytes: Uint8Array): Generator<Uint8Array, undefined> {
  for (let at = 0; at < bytes.length; at += partBytes) yield bytes.slice(at, at + partBytes);
  return undefined;
}
