/** Reads a range from a store in this process, such as one that was rebuilt from a backup. */
import { encodeRange, readRangePage, type RangePage, type RangeRequest } from "@synod/machines/internal";
import type { KeyValueMachine } from "@synod/store/internal";
import { ByteReader, ByteWriter } from "@synod/wire";
import { answerTo, eachOf } from "../base/routine.ts";
import { tellPages, type ReadPage } from "./whole-range.ts";

export function pagesOf(store: Pick<KeyValueMachine, "query">, range: RangeRequest): AsyncIterable<RangePage> {
  const readPage: ReadPage = (request) => {
    const [query, reply] = [new ByteWriter(), new ByteWriter()];
    encodeRange(query, request);
    store.query(new ByteReader(query.view()), reply);
    const page = readRangePage(new ByteReader(reply.view()));
    return answerTo((resolve) => resolve(page));
  };
  return eachOf(tellPages(range, readPage));
}
