/** Asks the replica in the client's own thread, without messages or promises. */
import { LimitError, StoreError } from "@synod/machines";
import { ByteReader, ByteWriter } from "@synod/wire";
import type { LocalReplica } from "../session/connection.ts";

const query = new ByteWriter();

/** Undefined if the replica gives no answer, or refuses the query. The next query overwrites the bytes that `read` gets. */
export function queryNow<Request, Answer>(
  replica: LocalReplica,
  encode: (query: ByteWriter, request: Request) => void,
  request: Request,
  read: (reply: ByteReader) => Answer,
): Answer | undefined {
  try {
    query.clear();
    encode(query, request);
    const reply = replica.query(query.view());
    return reply && read(new ByteReader(reply));
  } catch (failure) {
    // The caller then asks through the session. That reports the refusal, unless this replica is only behind.
    if (failure instanceof StoreError || failure instanceof LimitError) return undefined;
    throw failure;
  }
}
