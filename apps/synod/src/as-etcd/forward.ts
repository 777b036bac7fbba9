/** A node listens at one address, so connections to its other addresses are passed on to that one. */
import { showPlace, type Place } from "@synod/transports/internal/network";
import * as Effect from "effect/Effect";
import type * as Scope from "effect/Scope";
import { connect, createServer, type Socket } from "node:net";
import type { ProgramError } from "@synod/cli/failure";
import { listenAt } from "./ports.ts";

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
  yield* Effect.addFinalizer(() => Effect.sync(() => sockets.forEach((socket) => socket.destroy())));
  yield* listenAt(server, { ...from, flag: "--listen-peer-urls" });
  server.on("error", ({ message }) => process.stderr.write(`${showPlace(from)} has lost a connection: ${message}\n`));
});
