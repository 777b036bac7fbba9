/** Notifications of changes: the messages of etcd's Watch service. */
import { bool, bytes, enumeration, exactInt64, int64, message, nested, repeated, string } from "../protobuf/message.ts";
import { KeyValue, ResponseHeader } from "./kv.ts";

export const Event = message({
  type: enumeration(1, ["PUT", "DELETE"]),
  kv: nested(2, KeyValue),
  prev_kv: nested(3, KeyValue),
});

export const WatchCreateRequest = message({
  key: bytes(1),
  range_end: bytes(2),
  start_revision: int64(3),
  progress_notify: bool(4),
  filters: repeated(enumeration(5, ["NOPUT", "NODELETE"])),
  prev_kv: bool(6),
  watch_id: exactInt64(7),
  fragment: bool(8),
});

/** Exactly one of these is set. */
export const WatchRequest = message({
  create_request: nested(1, WatchCreateRequest),
  cancel_request: nested(2, message({ watch_id: exactInt64(1) })),
  progress_request: nested(3, message({})),
});

export const WatchResponse = message({
  header: nested(1, ResponseHeader),
  watch_id: exactInt64(2),
  created: bool(3),
  canceled: bool(4),
  compact_revision: int64(5),
  cancel_reason: string(6),
  fragment: bool(7),
  events: repeated(nested(11, Event)),
});
