/** Runs a node or a peer until it is stopped, and writes its log. */
import { ConfigurationError } from "@synod/cluster";
import {
  formatNotice,
  Node,
  type LogFormat,
  type NodeConfig,
  type Notice,
  type PeerConfig,
} from "@synod/node/internal";
import { Peer, type PeerOptions } from "@synod/node/internal";
import { errorMessage } from "@synod/storage/internal";
import { showPlace } from "@synod/transports/internal/network";
import * as Deferred from "effect/Deferred";
import * as Effect from "effect/Effect";
import { ProgramError } from "@synod/cli/failure";
import { freeMemoryAfterStart } from "./start-memory.ts";

/** The node stops with the scope. `ended` completes when it was removed, and fails if it cannot go on. */
export const startNode = Effect.fnUntraced(function* (
  config: NodeConfig | PeerConfig,
  format: LogFormat,
  ofPeer: PeerOptions = {},
) {
  const over = yield* Deferred.make<void, ProgramError>();
  let node = "peers" in config ? 0 : config.node;
  let peer: Peer | undefined;
  let stopped: string | undefined;
  const onNotice = (message: string, event: Notice["event"]): void => {
    node = peer?.node || node;
    if (event === "started") freeMemoryAfterStart();
    process.stderr.write(`${formatNotice({ node, event, message }, format)}\n`);
  };
  // The supervisor of the process, such as systemd, can start the node again.
  const onGivenUp = (message: string): void => void Deferred.doneUnsafe(over, new ProgramError({ message }));
  // This finalizer runs last, so that the node is completely stopped when the message appears.
  yield* Effect.addFinalizer(() => Effect.sync(() => stopped && onNotice(stopped, "ended")));
  if ("peers" in config) {
    peer = yield* Effect.acquireRelease(
      Effect.tryPromise({
        try: () => Peer.start(config, { ...ofPeer, onNotice, onGivenUp }),
        catch: (cause) => new ConfigurationError({ message: errorMessage(cause), cause }),
      }),
      (started) => Effect.promise(() => started.close()),
    );
    stopped = "the peer has stopped";
  } else {
    yield* Node.scoped(config, { onNotice, onGivenUp, onRemoved: () => Deferred.doneUnsafe(over, Effect.void) });
    stopped = `node ${node} has stopped`;
    onNotice(`node ${node} runs at ${showPlace(config.listen)}, with its data in ${config.data}`, "started");
  }
  return { ended: Deferred.await(over) };
});
