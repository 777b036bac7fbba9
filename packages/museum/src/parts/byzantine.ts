/**
 * How exhibits put a bug into Byzantine Paxos.
 */
import * as byzantine from "@synod/protocol/byzantine";
import { PatchedRole, type Patch } from "@synod/stage/internal";
import { newByzantineProtocol, type ByzantineParts } from "@synod/world/protocols";
import { simulationOf, type Simulation } from "@synod/world";

export type ByzantinePatch = Patch<byzantine.Message, byzantine.Entry, byzantine.Delivery>;

/** Byzantine Paxos with some parts replaced. */
export function byzantineWith(parts: Partial<ByzantineParts>): Simulation {
  return simulationOf(newByzantineProtocol(parts));
}

export function byzantineWithAcceptor(
  patch: (configuration: byzantine.Configuration, node: number) => ByzantinePatch,
): Simulation {
  return byzantineWith({
    acceptor: (configuration, node) =>
      new PatchedRole(new byzantine.Acceptor(configuration, node), () => patch(configuration, node)),
  });
}
