/** Renews a lease until its caller or its client ends that. */
import {
  abortedBy,
  lasting,
  passed,
  Cancelled,
  Closed,
  MachineHalted,
  Overloaded,
  SessionExpired,
} from "@synod/calls/internal";
import type { CallOptions } from "@synod/calls/internal";
import { closeSignalOf } from "../base/close-signal.ts";
import type { Connection } from "../session/connection.ts";

const renewalsOfTtl = 3;
const retryMs = 250;
const mayPass = [Overloaded, SessionExpired, MachineHalted];

/** Rejects if the lease has ended. */
export async function keepLease(
  renew: (options: CallOptions) => Promise<{ readonly ttlSeconds: number }>,
  connection: Pick<Connection, "time" | "isClosed">,
  signal: AbortSignal | undefined,
): Promise<void> {
  const over = abortedBy(closeSignalOf(connection), signal);
  try {
    while (!over.signal.aborted) {
      let pauseMs = retryMs;
      try {
        const sentAt = connection.time.now();
        const { ttlSeconds } = await renew(lasting(signal));
        pauseMs = Math.max(1, sentAt + (1000 * ttlSeconds) / renewalsOfTtl - connection.time.now());
      } catch (failure) {
        if (failure instanceof Cancelled || failure instanceof Closed) return;
        if (!mayPass.some((each) => failure instanceof each)) throw failure;
      }
      await passed(pauseMs, connection.time, over.signal);
    }
  } finally {
    over.abort();
  }
}
