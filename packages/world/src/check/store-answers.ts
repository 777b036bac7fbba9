/** Describes records and the replies to transactions as texts, which are the same for the store and for its model if they agree. */
import type { KeyRecord } from "@synod/store";
import type { PagedReply } from "@synod/store/internal";
import { byteString } from "@synod/wire/internal";
import type { Reply, Version } from "./model/store-model.ts";

type AnyReply = PagedReply["replies"][number] | Reply;

interface Ended {
  readonly succeeded?: boolean;
  readonly replies?: readonly AnyReply[];
}

export function showTransaction(reply: Ended & { readonly revision: number }): string {
  return `${showBranch(reply)} at revision ${reply.revision}`;
}

function showBranch({ succeeded, replies = [] }: Ended): string {
  return `${succeeded === true ? "success" : "failure"} [${replies.map(showReply).join("; ")}]`;
}

function showReply(reply: AnyReply): string {
  switch (reply.kind) {
    case "put":
      return reply.previous === undefined ? "put" : `put after ${showRecord(reply.previous)}`;
    case "delete":
      return [`deleted ${reply.deleted}`, ...reply.previous.map(showRecord)].join(" ");
    case "range": {
      const records = [...reply.records.map(showRecord), ...(reply.more ? ["and more"] : [])];
      return [`${reply.count} keys at revision ${reply.revision}`, ...records].join(" ");
    }
    case "transaction":
      return showBranch(reply);
    case "leftOut":
      return "left out";
  }
}

export function showRecord({ key, value, createRevision, modRevision, version, lease }: KeyRecord | Version): string {
  return `${textOf(key)}=${shortened(textOf(value))} (${createRevision}, ${modRevision}, ${version}, ${lease})`;
}

function textOf(bytes: Uint8Array | string): string {
  return typeof bytes === "string" ? bytes : byteString(bytes);
}

/** A long value is shown by its beginning, its length and a hash of all its bytes. */
function shortened(value: string): string {
  if (value.length <= 64) return value;
  let hash = 0;
  for (let at = 0; at < value.length; at++) hash = (Math.imul(hash, 31) + value.charCodeAt(at)) >>> 0;
  return `${value.slice(0, 16)}... of ${value.length} bytes, hash ${hash}`;
}
