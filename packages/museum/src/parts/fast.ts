/**
 * How exhibits put a bug into a role of Fast Paxos.
 */
import { type RoleStatus } from "@synod/protocol";
import * as fast from "@synod/protocol/fast";
import { PatchedRole, type Patch } from "@synod/stage/internal";
import { newFastProtocol, type FastParts } from "@synod/world/protocols";
import { simulationOf } from "@synod/world";
import type { Changed } from "./changed.ts";

export type FastPatch = Patch<fast.Message, fast.Entry, fast.Delivery>;

/** Makes the change each time a role starts; `status` is the status of the role. */
export type NewFastPatch = (status: () => RoleStatus, configuration: fast.Configuration, node: number) => FastPatch;

/** Fast Paxos with some parts replaced. */
export function fastWith(parts: Partial<FastParts>): Changed<FastParts> {
  return { ...simulationOf(newFastProtocol(parts)), replaced: parts };
}

export function fastWithProposer(patch: NewFastPatch): Changed<FastParts> {
  return fastWith({
    proposer: (configuration, node, random) =>
      new PatchedRole(new fast.Proposer(configuration, node, random), (status) => patch(status, configuration, node)),
  });
}

export function fastWithAcceptor(patch: NewFastPatch): Changed<FastParts> {
  return fastWith({
    acceptor: (configuration, node) =>
      new PatchedRole(new fast.Acceptor(configuration, node), (status) => patch(status, configuration, node)),
  });
}

export function fastWithLearner(patch: NewFastPatch): Changed<FastParts> {
  return fastWith({
    learner: (learner, configuration, node) => new PatchedRole(learner, (status) => patch(status, configuration, node)),
  });
}
