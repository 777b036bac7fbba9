/**
 * The store without revisions. `generalized` has it, because its replicas apply commands in different orders. Clusters of earlier
 * releases began with it too, so it must replay each command exactly as they applied it.
 */
import { limits } from "@synod/protocol";
import { RefusalError, type DueCommand, type NextPart, type Recent } from "@synod/replica/internal";
import type { ByteReader, ByteWriter } from "@synod/wire";
import { writeStatus } from "./format/administration.ts";
import { commandKind, queryKind } from "./format/key-value.ts";
import { writeStoreError } from "./format/replies.ts";
import { plainParts } from "./snapshot.ts";
import { StoreError } from "./format/store-error.ts";
import { KeyCalls, type KeyWrites } from "./calls/key-calls.ts";
import type { KeyValueState } from "./memory/key-value-state.ts";
import { unknownKind } from "./store.ts";

const commands: readonly number[] = Object.values(commandKind);
const queries: readonly number[] = Object.values(queryKind);

export class PlainStore implements KeyWrites {
  readonly format = undefined;
  readonly maxKeyBytes = limits.keyBytes;
  readonly maxValueBytes = limits.storedBytes;
  readonly state: KeyValueState;
  readonly keys: KeyCalls;

  constructor(state: KeyValueState) {
    this.state = state;
    this.keys = new KeyCalls(this);
  }

  apply(kind: number, command: ByteReader, reply: ByteWriter): void {
    switch (kind) {
      case commandKind.put:
        return this.keys.put(command, reply);
      case commandKind.append:
        return this.keys.append(command, reply);
      case commandKind.delete:
        return this.keys.delete(command, reply);
      case commandKind.cas:
        return this.keys.cas(command, reply);
      case commandKind.get:
        return this.keys.get(command, reply);
      default:
        if (!commands.includes(kind)) throw unknownKind("command", command, kind);
        throw new RefusalError(new StoreError("noRevisions").message);
    }
  }

  query(kind: number, query: ByteReader, reply: ByteWriter, recent: Recent): void {
    switch (kind) {
      case queryKind.get:
        return this.keys.get(query, reply);
      case queryKind.keys:
        return this.keys.page(query, reply);
      case queryKind.entries:
        // Clients see slots in place of revisions.
        return this.keys.page(query, reply, recent.slot);
      case queryKind.count:
        return this.keys.count(query, reply);
      case queryKind.status: {
        query.end("status");
        const nothing = {
          revision: 0,
          compacted: 0,
          historyBytes: 0,
          quotaBytes: 0,
          isFull: false,
          imported: undefined,
        };
        return writeStatus(reply, { ...nothing, isCurrent: false, sizeBytes: this.state.entries.sizeBytes });
      }
      default:
        if (!queries.includes(kind)) throw unknownKind("query", query, kind);
        return writeStoreError(reply, new StoreError("noRevisions"));
    }
  }

  due(): Iterable<DueCommand> {
    this.state.entries.defragment();
    return [];
  }

  snapshot(nextPart: NextPart): IterableIterator<Uint8Array> {
    return plainParts(this.state, nextPart);
  }

  put(found: number, bytes: Uint8Array, keyStart: number, keyEnd: number, start: number, end: number): void {
    this.state.put(found, bytes, keyStart, keyEnd, start, end);
  }

  append(found: number, bytes: Uint8Array, _keyStart: number, keyEnd: number, end: number): void {
    this.state.entries.append(found, bytes, keyEnd, end);
  }

  delete(found: number, bytes: Uint8Array, keyStart: number, keyEnd: number): void {
    this.state.delete(found, bytes, keyStart, keyEnd);
  }
}
