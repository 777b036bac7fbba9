/**
 * How exhibits put a bug into a member of a view.
 */
import type { RoleStatus } from "@synod/protocol";
import type * as derecho from "@synod/protocol/derecho";
import { PatchedRole, type Patch } from "@synod/stage/internal";
import type { Simulation } from "@synod/world";
import { newDerechoProtocol } from "@synod/world/protocols";
import { changed } from "./changed.ts";

export type MemberPatch = Patch<derecho.Message, derecho.Entry, derecho.Delivery>;

/** @param patch makes the change each time the member starts; `status` is the status of the member */
export function derechoWithMember(
  patch: (status: () => RoleStatus, configuration: derecho.Configuration, node: number) => MemberPatch,
): Simulation {
  return changed(newDerechoProtocol, {
    member: (member, configuration, node) => new PatchedRole(member, (status) => patch(status, configuration, node)),
  });
}
