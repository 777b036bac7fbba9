/** The clients of the test. Each has a session and one operation at a time. All use the same few keys. */
import type { KeyValueClient } from "@synod/client";
import type { Randomness } from "@synod/world/internal";
import { setTimeout as pause } from "node:timers/promises";
import { Caller } from "./caller.ts";
import type { Asked, History, Part } from "./history.ts";
import type { Tally } from "./tally.ts";

export const keyNames = ["a", "b", "c", "d"] as const;

/** After this time, a client stops waiting, and does not know whether the operation took effect. */
const deadlineMs = 3000;
/**
 * The longest pause between two operations of a client. Some hundred operations per second are enough to find mistakes,
 * and leave processor time for the nodes.
 */
const mostPauseMs = 60;

export interface LoadContext {
  readonly cluster: { readonly client: () => KeyValueClient };
  readonly history: History;
  readonly tally: Tally;
}

/** Sends operations until the signal aborts, and then waits for the last one. */
export async function runClient(ground: LoadContext, randomness: Randomness, signal: AbortSignal): Promise<void> {
  const { cluster, history } = ground;
  using client = cluster.client();
  const caller = new Caller({ ...ground, client });
  const name = randomness.integer(0, 0xffff_ffff).toString(36);
  /** The last value that the client has read, of any key. So a `cas` sometimes finds the value that it expects. */
  let seen: unknown = null;
  for (let count = 1; !signal.aborted; count++) {
    const { part } = history;
    const asked = draw(randomness, keyOf(part, randomness.pick(keyNames)), `${name}.${count};`, seen);
    const answered = await caller.ask(part, asked, deadlineMs);
    if (asked.f === "get" && answered !== undefined) seen = answered.answer;
    await pause(randomness.integer(0, mostPauseMs));
  }
}

export function keyOf(part: Part, name: string): string {
  return `${part.number}/${name}`;
}

/** @param text a value that is never written twice, so that each read shows which write it saw */
function draw(randomness: Randomness, key: string, text: string, seen: unknown): Asked {
  const luck = randomness.next();
  if (luck < 0.4) return { f: "get", key, value: null };
  if (luck < 0.65) return { f: "put", key, value: text };
  if (luck < 0.8) return { f: "append", key, value: text };
  if (luck < 0.95) return { f: "cas", key, value: [seen, text] };
  return { f: "delete", key, value: null };
}
