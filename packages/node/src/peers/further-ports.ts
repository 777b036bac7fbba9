/** The ports of a peer with etcd's flags, which may name more addresses than its node listens at. */
import { ConfigurationError } from "@synod/calls/internal";
import { listeningOptions, showPlace, type Place } from "@synod/transports/internal/network";
import * as Effect from "effect/Effect";
import type * as Scope from "effect/Scope";
import { once } from "node:events";
import { connect, createServer, type Server, type Socket } from "node:net";
import { refusalOf } from "../etcd/refusal.ts";

/** As many as the node accepts. */
const maxConnections = 4096;

/** Passes the connections to a further address on to that of the node. */
export const forward = Effect.fnUntraced(function* (
  from: Place,
  to: Place,
  tell: (notice: string) => void,
): Effect.fn.Return<void, ConfigurationError, Scope.Scope> {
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
  yield* Effect.addFinalizer(() => Effect.sync(() => sockets.forEach((socket) => socket.destroy())));
  yield* listenAt(server, { ...from, flag: "--listen-peer-urls" });
  server.on("error", ({ message }) => tell(`${showPlace(from)} has lost a connection: ${message}`));
});

type Address = Place & { readonly flag: string };

/** The server listens until the scope closes. */
function listenAt(server: Server, address: Address): Effect.Effect<unknown, ConfigurationError, Scope.Scope> {
  return Effect.acquireRelease(
    Effect.tryPromise({
      try: () => once(server.listen(listeningOptions(address)), "listening"),
      catch: (cause) => new ConfigurationError({ message: refusalOf(address, cause, address.flag), cause }),
    }),
    () => Effect.sync(() => server.close()),
  );
}

/** A member takes its ports late. By then, a start that must be refused may already have replaced its cluster. */
export function requireFree(addresses: readonly Address[]): Effect.Effect<void, ConfigurationError> {
  const take = (address: Address) =>
    listenAt(
      createServer((caller) => caller.destroy()),
      address,
    );
  return Effect.scoped(Effect.forEach(addresses, take, { discard: true }));
}
