/** The reply to one call of a request or read. */
import { beginReply, endReply, refuse, replyBytes } from "@synod/replica/internal";
import { DecodeError, type ByteWriter } from "@synod/wire";

/** @param write appends the reply, or refuses the call with a RefusalError or DecodeError */
export function replyWith(reply: ByteWriter, write: () => void): void {
  const at = beginReply(reply);
  if (at >= replyBytes) return refuse(reply, at, "not-run", "no room for its reply");
  try {
    write();
    endReply(reply, at);
  } catch (failure) {
    if (!(failure instanceof DecodeError)) throw failure;
    refuse(reply, at, "refused", failure.message);
  }
}
