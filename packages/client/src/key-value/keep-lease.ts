/** Renews a lease until its caller or its client ends that. */
import type { CallOptions } from "../base/admission.ts";
import { passed } from "../base/time.ts";
import { Cancelled, Closed, Overloaded, SessionExpired } from "../errors.ts";
import type { Connection } from "../session/connection.ts";

const renewalsOfTtl = 3;
/** The pause after a failure, and the longest time until a close is noticed. */
const stepMs = 250;

/** Rejects if the lease has ended. */
export async function keepLease(
  renew: (options: CallOptions) => Promise<{ readonly ttlSeconds: number }>,
  connection: Pick<Connection, "time" | "isClosed">,
  signal: AbortSignal | undefined,
): Promise<void> {
  const { time } = connection;
  const isWanted = (): boolean => !connection.isClosed && signal?.aborted !== true;
  while (isWanted()) {
    let pauseMs = stepMs;
    try {
      const { ttlSeconds } = await renew({ deadlineMs: Infinity, ...(signal && { signal }) });
      pauseMs = (1000 * ttlSeconds) / renewalsOfTtl;
    } catch (failure) {
      if (failure instanceof Cancelled || failure instanceof Closed) return;
      if (!(failure instanceof Overloaded || failure instanceof SessionExpired)) throw failure;
    }
    for (const dueAt = time.now() + pauseMs; isWanted() && time.now() < dueAt;)
      await passed(Math.min(stepMs, Math.ceil(dueAt - time.now())), time, signal);
  }
}
