/** Handles a member whose log is missing, as a real node does: it begins a new log, and joins as a new member. */
import { nodeOf, showAddress } from "@synod/protocol";
import * as derecho from "@synod/protocol/internal/derecho";
import { entryCodec } from "@synod/driver/internal";
import { beginLog, hasLog } from "@synod/storage/internal";
import { newCodec } from "@synod/wire";
import type { Life } from "../../protocol.ts";

const codec = entryCodec(newCodec<derecho.Message>(derecho.layout), derecho);

/** Returns whether the log was missing. @throws StorageError */
export function beginWhereLost(configuration: derecho.Configuration, life: Life, logFolder: string): boolean {
  const { address, files, hasTakenPart, random } = life;
  if (!hasTakenPart || hasLog(logFolder, files)) return false;
  const joiner = new derecho.Member(configuration, nodeOf(address), random, { joins: true });
  const records = joiner.checkpoint().map((entry) => codec.encode(entry).slice());
  beginLog(logFolder, showAddress(address), records, files);
  return true;
}
