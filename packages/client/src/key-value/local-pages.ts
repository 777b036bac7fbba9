/** Reads a range from a store in this process, such as one that was rebuilt from a backup. */
import { answerTo, eachOf } from "@synod/calls/internal";
import { encodeRange, readRangePage } from "@synod/store/internal";
import type { RangePage, RangeRequest, KeyValueMachine } from "@synod/store/internal";
import { ByteReader, ByteWriter } from "@synod/wire";
import { tellPages, type ReadPage } from "./whole-range.ts";

export function pagesOf(store: Pick<KeyValueMachine, "query">, range: RangeRequest): AsyncIterable<RangePage> {
  const readPage: ReadPage = (request) => {
    const query = new ByteWriter();
    const reply = new ByteWriter();
    encodeRange(query, request);
    store.query(new ByteReader(query.view()), reply);
    const page = readRangePage(new ByteReader(reply.view()));
    return answerTo((resolve) => resolve(page));
  };
  return eachOf(tellPages(range, readPage));
}
