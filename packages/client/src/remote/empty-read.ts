import { type CallOptions, CommandRefused } from "@synod/calls/internal";
import type { Connection } from "../session/connection.ts";

/**
 * Reads nothing, linearizably, and closes the connection. It works with every state machine, because a refusal also shows that the
 * replica has applied everything acknowledged before.
 */
export async function readNothing(connection: Connection, options: CallOptions): Promise<void> {
  try {
    await connection.session.query(
      () => undefined,
      () => undefined,
      options,
    );
  } catch (failure) {
    if (!(failure instanceof CommandRefused)) throw failure;
  } finally {
    connection.close();
  }
}
