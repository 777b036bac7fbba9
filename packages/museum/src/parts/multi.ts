/**
 * How exhibits put a bug into a role of Multi-Paxos.
 */
import { type RoleStatus } from "@synod/protocol";
import * as multi from "@synod/protocol/multi";
import { PatchedRole, type Patch } from "@synod/stage/internal";
import { newMultiProtocol, type MultiParts } from "@synod/world/protocols";
import { changed, type Changed } from "./changed.ts";

export type MultiPatch = Patch<multi.Message, multi.Entry, multi.Delivery>;

/** Makes the change each time a role starts; `status` is the status of the role. */
export type NewMultiPatch = (status: () => RoleStatus, configuration: multi.Configuration, node: number) => MultiPatch;

/** Multi-Paxos with some parts replaced. */
export function multiWith(parts: Partial<MultiParts>): Changed<MultiParts> {
  return changed(newMultiProtocol, parts);
}

export function multiWithProposer(patch: NewMultiPatch): Changed<MultiParts> {
  return multiWith({
    proposer: (configuration, node, random, clock) =>
      new PatchedRole(new multi.Proposer(configuration, node, random, { clock }), (status) =>
        patch(status, configuration, node),
      ),
  });
}

export function multiWithAcceptor(patch: NewMultiPatch): Changed<MultiParts> {
  return multiWith({
    acceptor: (configuration, node, clock) =>
      new PatchedRole(new multi.Acceptor(configuration, node, clock), (status) => patch(status, configuration, node)),
  });
}

export function multiWithLearner(patch: NewMultiPatch): Changed<MultiParts> {
  return multiWith({
    learner: (learner, configuration, node) => new PatchedRole(learner, (status) => patch(status, configuration, node)),
  });
}
