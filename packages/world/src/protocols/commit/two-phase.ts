/**
 * Simulates two-phase commit, for comparison with the other protocols. It blocks when a coordinator is lost after the
 * votes, and the run reports this.
 */
import * as commit from "@synod/protocol/internal/commit";
import type { SimulatedProtocol } from "../../protocol.ts";
import { newCoordinatedProtocol, type CoordinatedParts } from "./coordinated.ts";

type Message = commit.twoPhase.Message;
type Entry = commit.twoPhase.Entry;
const { layout, asEntry, Coordinator, Participant } = commit.twoPhase;

export type TwoPhaseParts = CoordinatedParts<Message, Entry>;

const realParts: TwoPhaseParts = {
  coordinator: (configuration, node) => new Coordinator(configuration, node),
  participant: (configuration, node) => new Participant(configuration, node),
};

/** @param replaced parts that replace the real ones */
export function newTwoPhaseProtocol(replaced: Partial<TwoPhaseParts> = {}): SimulatedProtocol<Message, Entry, never> {
  return newCoordinatedProtocol({
    name: "two-phase",
    knownFlaw: "participants that have voted wait forever if their coordinator is lost",
    layout,
    asEntry,
    parts: { ...realParts, ...replaced },
  });
}
