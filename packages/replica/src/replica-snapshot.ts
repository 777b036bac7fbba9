/**
 * A replica's snapshot in bytes:
 *
 *     mark u32 | version u32 | machine name text | slot integer | sessions | machine parts | 0 u32
 *
 * A machine part is its length in 4 bytes, never 0, and the bytes. The final 0 shows that the snapshot is complete. If
 * the machine has changed the format of its parts, its name is followed by ` with ` and the name of the format.
 */
import { ByteWriter } from "@synod/wire";
import type { StateMachine } from "./machine.ts";
import { overwrittenPart, ownPart, PartsReader, withSpareWriter } from "./parts.ts";
import { Sessions } from "./sessions.ts";
import { utf8Bytes, utf8Text } from "./utf8.ts";

/** `SYNR`, read as a little-endian number. */
const mark = 0x524e5953;
const version = 1;
/** Separates the name of a machine from the name of a format. */
const withFormat = " with ";

/** The snapshot belongs to another machine or slot, or has another format. */
export class SnapshotMismatch extends Error {
  override readonly name = "SnapshotMismatch";
  readonly field: "mark" | "version" | "machine" | "slot";
  readonly found: string;
  readonly expected: string;

  constructor(field: SnapshotMismatch["field"], found: string, expected: string) {
    super(`snapshot ${field}: expected ${expected}, found ${found}`);
    this.field = field;
    this.found = found;
    this.expected = expected;
  }
}

/**
 * Writes a snapshot of the captured sessions and machine.
 *
 * @param mayOverwrite the caller copies each part before it asks for the next one, which may use the same memory
 */
export function* replicaParts(
  { name, format }: Pick<StateMachine, "name" | "format">,
  slot: number,
  sessions: Iterator<Uint8Array>,
  machine: Iterator<Uint8Array>,
  mayOverwrite = false,
): Generator<Uint8Array, undefined> {
  yield* startParts(new ByteWriter(), format === undefined ? name : `${name}${withFormat}${format}`, slot, sessions);
  const nextPart = mayOverwrite ? overwrittenPart : ownPart;
  return yield* withSpareWriter(function* (writer) {
    for (let part = machine.next(); part.done !== true; part = machine.next()) {
      // An empty part means that the machine has none ready yet. Other work can run meanwhile.
      if (part.value.length > 0) writer.bytes(part.value);
      yield* nextPart(writer);
    }
    writer.u32(0);
    yield* nextPart(writer);
  });
}

export function* startParts(
  writer: ByteWriter,
  machineName: string,
  slot: number,
  sessions: Iterator<Uint8Array>,
): Generator<Uint8Array, undefined> {
  writer.u32(mark);
  writer.u32(version);
  writer.text(utf8Bytes(machineName));
  writer.integer(slot);
  for (let part = sessions.next(); part.done !== true; part = sessions.next()) {
    writer.raw(part.value);
    yield writer.take();
  }
  return undefined;
}

/** Reads a snapshot up to the machine's parts. @throws SnapshotMismatch; DecodeError */
export function readSnapshotStart(
  parts: Iterable<Uint8Array>,
  machineName: string,
): { readonly name: string; readonly slot: number; readonly sessions: Sessions; readonly reader: PartsReader } {
  const reader = new PartsReader(parts);
  const foundMark = reader.u32("snapshot mark");
  if (foundMark !== mark) throw new SnapshotMismatch("mark", foundMark.toString(16), mark.toString(16));
  const foundVersion = reader.u32("snapshot version");
  if (foundVersion !== version) throw new SnapshotMismatch("version", String(foundVersion), String(version));
  const foundName = utf8Text(reader.text("machine name"));
  if (foundName !== machineName && !foundName.startsWith(machineName + withFormat)) {
    throw new SnapshotMismatch("machine", foundName, machineName);
  }
  const slot = reader.integer("snapshot slot");
  return { name: foundName, slot, sessions: Sessions.restore(reader), reader };
}

/** The parts of the machine. Throws a DecodeError after the last part if bytes are missing or left over. */
export function* restOf(reader: PartsReader): Generator<Uint8Array, undefined> {
  for (;;) {
    const sizeBytes = reader.u32("machine part");
    if (sizeBytes === 0) break;
    yield reader.raw(sizeBytes, "machine part");
  }
  reader.end("replica snapshot");
  return undefined;
}
