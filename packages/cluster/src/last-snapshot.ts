/** Before a cluster with a user's code stops, it writes snapshots. The next start then runs no command with changed code. */
import { pause, type Supervisor } from "@synod/actors";
import * as Effect from "effect/Effect";

/** How often, and at which distance in milliseconds, the replicas are asked whether they have reached the same slot. */
const [tries, pauseMs] = [50, 20];

/** Returns whether all replicas have a snapshot with all commands. */
export const writeLastSnapshot = Effect.fnUntraced(function* (supervisor: Supervisor): Effect.fn.Return<boolean> {
  const replicas = supervisor.actors.filter(({ plan }) => plan.roles.includes("learner")).length;
  for (let left = tries; left > 0; left--) {
    const learners = (yield* supervisor.report).filter(({ role }) => role === "learner").map(({ status }) => status);
    if (learners.length < replicas || learners.some(({ machineFailure }) => machineFailure !== undefined)) return false;
    if (new Set(learners.map(({ delivered }) => delivered)).size === 1)
      return yield* Effect.isSuccess(supervisor.snapshot);
    yield* pause(pauseMs);
  }
  return false;
});
