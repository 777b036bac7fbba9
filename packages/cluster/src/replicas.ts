/**
 * Checks whether a cluster can continue from its folder. Replicas apply the log again, and may all halt at the same
 * command as before.
 */
import type { Supervisor } from "@synod/actors";
import { ConfigurationError, CommandRefused, MachineHalted, Timeout } from "@synod/calls/internal";
import type { MachineClient } from "@synod/client";
import type { Connection, MachineClients } from "@synod/client/internal";
import type { MachineDefinition } from "@synod/machines/internal";
import { migrate } from "@synod/store/internal";
import * as Effect from "effect/Effect";

/**
 * How long a start waits for the answer, in milliseconds. Without a quorum, or with a long log, the answer comes later.
 */
const maxWaitMs = 2000;

/** Any answer is enough, even an error because the query is empty. */
export const emptyCodec = {
  encodeCommand: () => undefined,
  readReply: () => undefined,
  encodeQuery: () => undefined,
  readAnswer: () => undefined,
};

/**
 * Fails when a replica has halted, and none answers.
 *
 * @param mayWaitForOne the others say that they have halted until the trusted replica has run its log, so all must have said it
 */
export const requireReplica = Effect.fnUntraced(function* (
  client: MachineClient<undefined, undefined, undefined, undefined>,
  mayWaitForOne: boolean,
): Effect.fn.Return<void, ConfigurationError> {
  // At its deadline, a call reports the last halt of which it has heard.
  const options = mayWaitForOne
    ? { signal: AbortSignal.timeout(maxWaitMs), deadlineMs: Infinity }
    : { deadlineMs: maxWaitMs };
  const failure = yield* Effect.promise(() => client.query(undefined, options).catch((thrown: unknown) => thrown));
  client.close();
  if (!(failure instanceof MachineHalted)) return;
  yield* new ConfigurationError({ message: `machine: no replica can run: ${failure.reason}`, cause: failure });
});

/** Converts the store of an earlier release. A cluster that has no majority yet starts anyway, and converts it later. */
export const migrateStore = Effect.fnUntraced(function* (connection: Connection, onNotice: (notice: string) => void) {
  const { session } = connection;
  const options = { deadlineMs: Infinity };
  const migrated = migrate(
    (write, read) => session.query(write, read, options),
    (write, read) => session.command(write, read, options),
  )
    .catch((failure: unknown) => {
      if (!connection.isClosed) onNotice(`the store could not be converted to this release: ${String(failure)}`);
    })
    .finally(() => connection.close());
  yield* Effect.timeoutOption(
    Effect.promise(() => migrated),
    migrationMs,
  );
});

/** A migration of a large state takes this long at most, in milliseconds. */
const migrationMs = 120_000;

/** Waits until the cluster runs these versions, so that the first call finds them. Fails if it cannot run one. */
export function requireVersions(
  clients: MachineClients,
  machines: readonly MachineDefinition[],
  supervisor: Supervisor,
): Effect.Effect<void, ConfigurationError> {
  return Effect.tryPromise({
    try: (signal) =>
      Promise.all(machines.map((each) => clients.callsOf(each).ready({ signal, deadlineMs: migrationMs }))),
    catch: (cause) => new ConfigurationError({ message: `machines: ${whyNotRunning(cause)}`, cause }),
  }).pipe(Effect.raceFirst(failWithoutReplicas(supervisor)));
}

/** Fails once the threads of all replicas have ended so often that they stay down. */
const failWithoutReplicas = Effect.fnUntraced(function* (supervisor: Supervisor) {
  for (;;) {
    yield* Effect.sleep("250 millis");
    const replicas = supervisor.actors.filter(({ plan }) => plan.roles.includes("learner"));
    const reasons = replicas.map(({ running, failed }) => (running ? undefined : failed.get("learner")?.message));
    if (!reasons.includes(undefined))
      return yield* new ConfigurationError({ message: `machines: no replica can run: ${reasons[0]}` });
  }
});

function whyNotRunning(cause: unknown): string {
  if (cause instanceof MachineHalted) return cause.reason;
  if (cause instanceof CommandRefused) return cause.message;
  if (!(cause instanceof Timeout)) return String(cause);
  return `the machines have not begun within ${migrationMs / 1000} seconds; the replicas may still read their log`;
}
