/**
 * After SYNOD_TRUST_NODE, the first replica that answers is the trusted one. Its state lasts only when the others have taken it, and
 * all have a snapshot. A program has no other sign of that than the end of its start.
 */
import { pause, type RoleReport, type Supervisor } from "@synod/actors/internal";
import * as Effect from "effect/Effect";
import { performance } from "node:perf_hooks";

/** How long a start waits for the other replicas, in milliseconds. */
const maxWaitMs = 120_000;

export function trustsOneNode(): boolean {
  return (process.env["SYNOD_TRUST_NODE"] ?? "").trim() !== "";
}

export const keepTrustedState = Effect.fnUntraced(function* (
  supervisor: Supervisor,
  onNotice: (notice: string) => void,
) {
  const isWaiting = ({ status }: RoleReport): boolean => status["machineFailure"] !== undefined;
  const until = performance.now() + maxWaitMs;
  while (performance.now() < until && (yield* supervisor.report).some(isWaiting)) yield* pause(100);
  yield* Effect.catch(supervisor.snapshot, ({ message }) =>
    Effect.sync(() => onNotice(`the trusted state is not saved yet, so keep SYNOD_TRUST_NODE: ${message}`)),
  );
});
