/**
 * Simulates three-phase commit, for comparison with the other protocols. If a partition makes each side believe that
 * the other one has crashed, they decide differently, and the run reports this.
 */
import * as commit from "@synod/protocol/internal/commit";
import type { SimulatedProtocol } from "../../protocol.ts";
import { newCoordinatedProtocol, type CoordinatedParts } from "./coordinated.ts";

type Message = commit.threePhase.Message;
type Entry = commit.threePhase.Entry;
const { layout, asEntry, Coordinator, Participant } = commit.threePhase;

const realParts: CoordinatedParts<Message, Entry> = {
  coordinator: (configuration, node) => new Coordinator(configuration, node),
  participant: (configuration, node) => new Participant(configuration, node),
};

/** @param replaced parts that replace the real ones */
export function newThreePhaseProtocol(
  replaced: Partial<CoordinatedParts<Message, Entry>> = {},
): SimulatedProtocol<Message, Entry, never> {
  return newCoordinatedProtocol({
    name: "three-phase",
    knownFlaw: "nodes decide differently after a partition, or when a slow node is mistaken for a crashed one",
    layout,
    asEntry,
    parts: { ...realParts, ...replaced },
  });
}
