/** Takes the ports of a member. */
import { refusalOf } from "@synod/node/internal";
import { listeningOptions, type Place } from "@synod/transports/internal/network";
import * as Effect from "effect/Effect";
import type * as Scope from "effect/Scope";
import { once } from "node:events";
import { createServer, type Server } from "node:net";
import { ProgramError } from "@synod/cli/failure";

type Address = Place & { readonly flag: string };

/** The server listens until the scope closes. */
export function listenAt(server: Server, address: Address): Effect.Effect<unknown, ProgramError, Scope.Scope> {
  return Effect.acquireRelease(
    Effect.tryPromise({
      try: () => once(server.listen(listeningOptions(address)), "listening"),
      catch: (failure) => new ProgramError({ message: refusalOf(address, failure, address.flag) }),
    }),
    () => Effect.sync(() => server.close()),
  );
}

/** A member takes its ports late. By then, a start that must be refused may already have replaced its cluster. */
export function requireFree(addresses: readonly Address[]): Effect.Effect<void, ProgramError> {
  const take = (address: Address) =>
    listenAt(
      createServer((caller) => caller.destroy()),
      address,
    );
  return Effect.scoped(Effect.forEach(addresses, take, { discard: true }));
}
