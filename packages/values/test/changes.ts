/** Runs a change as the executor does. */
import { ByteReader, ByteWriter } from "@synod/wire";
import { Change } from "../src/change.ts";
import { readValue, writeValue } from "../src/value-bytes.ts";
import { applyWrites } from "../src/writes.ts";

export function begin<Root extends object>(root: Root) {
  const change = new Change([root]);
  const commit = (willChange?: (object: object) => void) => {
    const writer = new ByteWriter();
    const growthBytes = change.write(writer);
    applyWriteSet(root, writer.view(), willChange);
    return { growthBytes, writeSet: writer.view() };
  };
  return { change, draft: change.root(0) as Root, commit };
}

export function applyWriteSet(root: object, writeSet: Uint8Array, willChange?: (object: object) => void): void {
  const reader = new ByteReader(writeSet);
  if (writeSet.length > 0) applyWrites([root], reader, willChange);
  reader.end("write set");
}

export function run<Root extends object>(root: Root, command: (draft: Root) => unknown) {
  const { draft, commit } = begin(root);
  command(draft);
  return commit();
}

export const viewOf = <Root extends object>(root: Root): Root => begin(root).draft;

export function bytesOf(value: unknown): Uint8Array {
  const writer = new ByteWriter();
  writeValue(writer, value);
  return writer.take();
}

export const copyOf = <Value>(value: Value): Value => readValue(new ByteReader(bytesOf(value))) as Value;
