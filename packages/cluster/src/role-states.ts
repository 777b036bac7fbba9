import type { ActorState } from "@synod/actors";
import type { RoleState } from "@synod/client";
import type { RoleReport } from "@synod/protocol";

/** Each role of the cluster, with its report if it runs. */
export function rolesOf(actors: readonly ActorState[], reports: readonly RoleReport[]): readonly RoleState[] {
  return actors.flatMap(({ plan, running, failed }) =>
    plan.roles.map((role) => {
      const report = reports.find((each) => each.node === plan.node && each.role === role);
      const { halted, machineFailure, machineFailureCode } = report?.status ?? {};
      const failure = failed.get(role) ?? { message: machineFailure, code: machineFailureCode };
      return {
        node: plan.node,
        role,
        running: running && !failed.has(role) && halted !== true,
        failure: failure.message,
        failureCode: failure.code,
        report,
      };
    }),
  );
}
