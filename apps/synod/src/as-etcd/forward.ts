/** A node listens at one address, so connections to its other addresses are passed on to that one. */
import { listeningOptions, showPlace, type Place } from "@synod/transports/network";
import * as Effect from "effect/Effect";
import type * as Scope from "effect/Scope";
import { once } from "node:events";
import { connect, createServer, type Socket } from "node:net";
import { refusalOf } from "../etcd/refusal.ts";
import { ProgramError } from "@synod/cli/failure";

/** As many as the node accepts. */
const maxConnections = 4096;

export const forward = Effect.fnUntraced(function* (
  from: Place,
  to: Place,
): Effect.fn.Return<void, ProgramError, Scope.Scope> {
  const sockets = new Set<Socket>();
  const join = (one: Socket, other: Socket): void => {
    sockets.add(one);
    one.on("error", () => other.destroy()).pipe(other);
    one.on("close", () => sockets.delete(one) && other.destroySoon());
  };
  const server = createServer({ noDelay: true }, (caller) => {
    const node = connect({ host: to.host === "::" ? "127.0.0.1" : to.host, port: to.port, noDelay: true });
    join(caller, node);
    join(node, caller);
  });
  server.maxConnections = maxConnections;
  yield* Effect.acquireRelease(
    Effect.tryPromise({
      try: () => once(server.listen(listeningOptions(from)), "listening"),
      catch: (failure) => new ProgramError({ message: refusalOf(from, failure, "--listen-peer-urls") }),
    }),
    () =>
      Effect.sync(() => {
        server.close();
        for (const socket of sockets) socket.destroy();
      }),
  );
  server.on("error", ({ message }) => process.stderr.write(`${showPlace(from)} has lost a connection: ${message}\n`));
});
