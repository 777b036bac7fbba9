/** The protocols that nodes on separate machines can run. The others run only within one process. */
import { protocols, type Plan } from "@synod/actors/internal";
import { type ConfigurationError, nearest } from "@synod/calls/internal";
import { checkOptions } from "@synod/cluster/internal";
import * as Effect from "effect/Effect";

/** Explains why nodes cannot run a protocol, and names those that they can; undefined when they can run it. */
export const refusalOfProtocol = Effect.fnUntraced(function* (name: string) {
  const why = yield* reasonAgainst(name);
  if (why === undefined) return undefined;
  const names = yield* Effect.filter([...protocols.keys()], (each) =>
    Effect.map(reasonAgainst(each), (reason) => reason === undefined),
  );
  const meant = protocols.has(name) ? undefined : nearest(name, names);
  return `expected one of ${names.join(", ")}; got ${name}${meant === undefined ? why : `; did you mean ${meant}?`}`;
});

/** Which nodes may join a cluster with a certain protocol. */
export interface Joining {
  /** Whether new nodes may join. */
  readonly joins: boolean;
  /** Whether a node that lost its data may join again, as a new member. */
  readonly rejoins: boolean;
}

export function joiningOf(name: string): Effect.Effect<Joining, ConfigurationError> {
  return protocols.has(name)
    ? Effect.map(checkOptions({ protocol: name }), ({ plan }) => ({
        joins: plan.joiners !== undefined,
        rejoins: plan.rejoins,
      }))
    : Effect.succeed({ joins: true, rejoins: false });
}

function reasonAgainst(name: string) {
  if (!protocols.has(name)) return Effect.succeed("");
  return Effect.map(checkOptions({ protocol: name }), ({ plan }) => reasonOf(plan));
}

function reasonOf({ service, signs }: Plan): string | undefined {
  if (service === "store" && !signs) return undefined;
  return `: ${signs ? "its nodes learn each other's keys" : "its clients find the nodes"} only in one process`;
}
