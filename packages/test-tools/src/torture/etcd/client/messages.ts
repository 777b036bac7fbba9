/** Converts between the terms of the model and etcd's messages. The numbers of the fields are those of etcd's `rpc.proto`. */
import type { Change, Comparison, Operation, Reply, Version } from "@synod/world/internal";
import type { Watch } from "../history.ts";
import type { Fields, Message } from "./protobuf.ts";

/**
 * The history has short texts in place of long values: `a7*5000;` stands for 5,000 bytes that repeat this text. Two
 * texts are in the same order as their values.
 */
const longValue = /^[^*;]*\*(\d+);/;

function bytesOf(value: string): Buffer {
  const [text, sizeBytes] = longValue.exec(value) ?? [];
  return text === undefined ? Buffer.from(value, "latin1") : Buffer.alloc(Number(sizeBytes), text, "latin1");
}

function valueOf(bytes: Buffer): string {
  const [text] = longValue.exec(bytes.toString("latin1", 0, 64)) ?? [];
  if (text === undefined) return bytes.toString("latin1");
  return bytes.equals(bytesOf(text)) ? text : `${text} (damaged)`;
}

const sortTargets = { key: 0, version: 1, createRevision: 2, modRevision: 3, value: 4 } as const;
const relations = { equal: 0, greater: 1, less: 2, notEqual: 3 } as const;
const compareTargets = { version: 0, createRevision: 1, modRevision: 2, value: 3, lease: 4 } as const;
/** The field of `RequestOp` and of `ResponseOp`. */
const operationFields = { range: 1, put: 2, delete: 3, transaction: 4 } as const;

export function requestOf(operation: Operation, serializable = false): Fields {
  switch (operation.kind) {
    case "range": {
      const { key, end, limit, revision, order, keysOnly, countOnly } = operation;
      return {
        1: key,
        2: end,
        3: limit,
        4: revision,
        ...(order && { 5: order.descending === true ? 2 : 1, 6: sortTargets[order.by] }),
        7: serializable,
        8: keysOnly,
        9: countOnly,
        10: operation.minModRevision,
        11: operation.maxModRevision,
        12: operation.minCreateRevision,
        13: operation.maxCreateRevision,
      };
    }
    case "put": {
      const { key, value, lease, previous, keepValue, keepLease } = operation;
      return { 1: key, 2: bytesOf(value), 3: lease, 4: previous, 5: keepValue, 6: keepLease };
    }
    case "delete":
      return { 1: operation.key, 2: operation.end, 3: operation.previous };
    case "transaction": {
      const { compare, success, failure } = operation;
      const nested = (each: Operation): Fields => ({ [operationFields[each.kind]]: requestOf(each) });
      return { 1: compare.map(compareOf), 2: success.map(nested), 3: failure.map(nested) };
    }
  }
}

function compareOf({ key, end, target, is, operand }: Comparison): Fields {
  const value = typeof operand === "string" ? bytesOf(operand) : operand;
  return { 1: relations[is], 2: compareTargets[target], 3: key, [4 + compareTargets[target]]: value, 64: end };
}

export function replyOf(kind: Operation["kind"], response: Message): Reply {
  switch (kind) {
    case "range": {
      const records = response.messages(2).map(versionOf);
      const more = response.flag(3);
      const count = response.number(4);
      return { kind, revision: revisionOf(response), count, more, records };
    }
    case "put":
      return { kind, previous: response.messages(2).map(versionOf)[0] };
    case "delete":
      return { kind, deleted: response.number(2), previous: response.messages(3).map(versionOf) };
    case "transaction":
      return { kind, succeeded: response.flag(2), replies: response.messages(3).flatMap(nestedReplies) };
  }
}

function nestedReplies(response: Message): readonly Reply[] {
  const kinds: readonly Operation["kind"][] = ["range", "put", "delete", "transaction"];
  return kinds.flatMap((kind) => response.messages(operationFields[kind]).map((each) => replyOf(kind, each)));
}

/** The revision in the header of any response. */
export function revisionOf(response: Message): number {
  return response.message(1)?.number(3) ?? 0;
}

export function versionOf(keyValue: Message): Version {
  return {
    key: keyValue.text(1),
    value: valueOf(keyValue.bytes(5)),
    createRevision: keyValue.number(2),
    modRevision: keyValue.number(3),
    version: keyValue.number(4),
    lease: keyValue.bigint(6),
  };
}

/** @param from 0 for the changes from now on */
export function watchRequestOf({ key, end, previous, only }: Watch, from: number): Fields {
  const filter = only && { put: 1, delete: 0 }[only];
  return { 1: { 1: key, 2: end, 3: from, 4: true, 5: filter, 6: previous, 8: true } };
}

export const progressRequest: Fields = { 3: {} };

export interface WatchResponse {
  readonly revision: number;
  readonly isCreated: boolean;
  readonly isCancelled: boolean;
  readonly compacted: number;
  readonly reason: string;
  /** The next response continues this one. */
  readonly isFragment: boolean;
  readonly changes: readonly Change[];
}

export function watchResponseOf(response: Message): WatchResponse {
  return {
    revision: revisionOf(response),
    isCreated: response.flag(3),
    isCancelled: response.flag(4),
    compacted: response.number(5),
    reason: response.text(6),
    isFragment: response.flag(7),
    changes: response.messages(11).map(changeOf),
  };
}

function changeOf(event: Message): Change {
  const [record] = event.messages(2).map(versionOf);
  const [before] = event.messages(3).map(versionOf);
  const isDeletion = event.flag(1);
  return { revision: record?.modRevision ?? 0, key: record?.key ?? "", before, after: isDeletion ? undefined : record };
}
