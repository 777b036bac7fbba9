/** `synod node --peers`: runs a peer until it is stopped. */
import { ConfigurationError } from "@synod/cluster";
import { formatNotice, type LogFormat, type Node, type Notice, type PeerConfig } from "@synod/node/internal";
import {
  loadEtcdServer,
  Peer,
  setAwaitsEtcd,
  type EtcdSettings,
  type PeerOfNode,
  type PeerOptions,
} from "@synod/node/internal";
import { errorMessage } from "@synod/storage/internal";
import * as Deferred from "effect/Deferred";
import * as Effect from "effect/Effect";
import { ProgramError } from "@synod/cli/failure";
import { freeMemoryAfterStart } from "./start-memory.ts";

/** The peer stops with the scope. `ended` fails if it cannot go on. */
export const startPeer = Effect.fnUntraced(function* (
  config: PeerConfig,
  format: LogFormat,
  options: PeerOptions = {},
  etcd: EtcdSettings | undefined = config.etcd && { addresses: [{ ...config.etcd, flag: "--etcd" }] },
) {
  const over = yield* Deferred.make<void, ProgramError>();
  let node = 0;
  const tell = (message: string, event: Notice["event"]): void =>
    void process.stderr.write(`${formatNotice({ node, event, message }, format)}\n`);
  // `beside` must not fail, because the peer would continue without a server.
  const server = etcd && (yield* Effect.promise(loadEtcdServer));
  const beside = Effect.fnUntraced(function* (started: Node, peer: PeerOfNode) {
    node = started.config.node;
    freeMemoryAfterStart();
    if (etcd === undefined || server === undefined) return;
    setAwaitsEtcd(started, true);
    const serving = server.serveNode(started, etcd, tell, peer);
    yield* Effect.forkScoped(
      Effect.catch(serving, ({ message }) => Deferred.fail(over, new ProgramError({ message }))),
    );
  });
  // The supervisor of the process, such as systemd, can start the peer again.
  const onGivenUp = (message: string): void => void Deferred.doneUnsafe(over, new ProgramError({ message }));
  yield* Effect.acquireRelease(
    Effect.tryPromise({
      try: () => Peer.start(config, { ...options, onNotice: tell, beside, onGivenUp }),
      catch: (cause) => new ConfigurationError({ message: errorMessage(cause), cause }),
    }),
    (peer) => Effect.promise(() => peer.close().then(() => tell("the peer has stopped", "ended"))),
  );
  return { ended: Deferred.await(over) };
});
