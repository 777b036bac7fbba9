/**
 * How exhibits put a bug into a role of Generalized Paxos.
 */
import { type RoleStatus } from "@synod/protocol";
import * as generalized from "@synod/protocol/generalized";
import { PatchedRole, type Patch } from "@synod/stage/internal";
import { newGeneralizedProtocol, type GeneralizedParts } from "@synod/world/protocols";
import type { Simulation } from "@synod/world";
import { changed, type Changed } from "./changed.ts";

export type GeneralizedPatch = Patch<generalized.Message, generalized.Entry, generalized.Delivery>;

/** Makes the change each time a role starts; `status` is the status of the role. */
export type NewGeneralizedPatch = (
  status: () => RoleStatus,
  configuration: generalized.Configuration,
) => GeneralizedPatch;

/** Generalized Paxos with some parts replaced. */
export function generalizedWith(parts: Partial<GeneralizedParts>): Changed<GeneralizedParts> {
  return changed(newGeneralizedProtocol, parts);
}

export function generalizedWithProposer(patch: NewGeneralizedPatch): Simulation {
  return generalizedWith({
    proposer: (configuration, interference, node, random) =>
      new PatchedRole(new generalized.Proposer(configuration, interference, node, random), (status) =>
        patch(status, configuration),
      ),
  });
}

export function generalizedWithAcceptor(patch: NewGeneralizedPatch): Simulation {
  return generalizedWith({
    acceptor: (configuration, node) =>
      new PatchedRole(new generalized.Acceptor(configuration, node), (status) => patch(status, configuration)),
  });
}

export function generalizedWithLearner(patch: NewGeneralizedPatch): Simulation {
  return generalizedWith({
    learner: (learner, configuration) => new PatchedRole(learner, (status) => patch(status, configuration)),
  });
}
