/** Connects the threads of a cluster with each other and with participants outside them. Each pair gets a path. */
import type { Endpoint } from "@synod/transports";
import { newPath, type PathEnd, type PathOptions } from "@synod/transports/message-port";
import * as Effect from "effect/Effect";
import type { ActorError } from "./errors.ts";
import type { ActorThread } from "./thread.ts";

export type { PathOptions };

/** A thread and its endpoint. */
export type Wired = readonly [endpoint: Endpoint, thread: ActorThread];

/** A participant outside the threads, such as a client in the main thread. */
export interface Participant {
  readonly endpoint: Endpoint;
  readonly connect: (endpoint: Endpoint, path: PathEnd) => void;
  readonly disconnect: (endpoint: Endpoint) => void;
}

/** Connects a thread in which a node has started. If another node runs in the same thread, it is connected already. */
export function wireThread(
  wired: Wired,
  others: readonly Wired[],
  participants: readonly Participant[],
  options?: PathOptions,
): Effect.Effect<void> {
  if (others.some(([, { worker }]) => worker === wired[1].worker)) return Effect.void;
  return atOnce([
    ...others.flatMap((other) => wirePair(wired, other, options)),
    ...participants.map((participant) => wireParticipant(participant, wired, options)),
  ]);
}

function wirePair(
  [endpoint, thread]: Wired,
  [otherEndpoint, other]: Wired,
  options?: PathOptions,
): readonly Effect.Effect<void, ActorError>[] {
  const [here, there] = newPath(options);
  return [thread.connect(otherEndpoint, here), other.connect(endpoint, there)];
}

export function wireParticipant(
  participant: Participant,
  [endpoint, thread]: Wired,
  options?: PathOptions,
): Effect.Effect<void, ActorError> {
  return Effect.suspend(() => {
    const [here, there] = newPath(options);
    participant.connect(endpoint, here);
    return thread.connect(participant.endpoint, there);
  });
}

/**
 * Connects several threads at the same time, and ignores threads that end meanwhile, because their supervisor handles
 * that. A replacement of such a thread connects itself afterwards.
 */
export function atOnce(ends: readonly Effect.Effect<void, ActorError>[]): Effect.Effect<void> {
  return Effect.all(
    ends.map((end) => Effect.ignore(end)),
    { concurrency: "unbounded", discard: true },
  );
}
