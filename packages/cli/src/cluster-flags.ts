/** The flags that describe a cluster in this process, for the commands that start one. */
import { loadProtocol, placements, protocols, usualPlacement } from "@synod/actors/internal";
import { maxAcceptors } from "@synod/protocol/internal";
import * as Effect from "effect/Effect";
import * as Flag from "effect/cli/Flag";
import { wholeNumber } from "./command-line.ts";
import { pathFlag } from "./path-flag.ts";

export const protocol = Flag.Literals("protocol", [...protocols.keys()]).pipe(
  Flag.withDescription("The protocol. Default: multi"),
  Flag.withDefault("multi"),
);
export const nodes = wholeNumber("nodes", 1, maxAcceptors).pipe(
  Flag.withDescription(
    `How many nodes, 1 to ${maxAcceptors}. Default: enough to survive one failure, which is 3 with multi`,
  ),
  Flag.optional,
);
export const placement = Flag.Literals("placement", placements).pipe(
  Flag.withDescription(
    "One thread for each role, for each node, or for the whole cluster. Default: role, or node on a machine with one processor",
  ),
  Flag.withDefault(usualPlacement()),
);
export const paths = Flag.Literals("paths", ["memory", "port"]).pipe(
  Flag.withDescription("How messages travel between threads: in shared memory (the default) or through message ports"),
  Flag.withDefault("memory"),
);
export const signatures = Flag.Literals("signatures", ["pool", "inline"]).pipe(
  Flag.withDescription(
    "Where signatures are made and checked, in protocols that use them: in a pool of threads (the default) or in the threads of the roles",
  ),
  Flag.withDefault("pool"),
);
export const volatile = Flag.Boolean("volatile").pipe(
  Flag.withDescription("Keep all data in memory, where it is lost when the process ends"),
  Flag.withDefault(false),
);

/** How the threads of a cluster work. */
interface Threads {
  readonly placement: string;
  readonly paths: string;
  readonly signatures: string;
  readonly volatile: boolean;
}

/** Whether the command uses the defaults of the flags above. */
export function isUsual(flags: Threads): boolean {
  const isPlain = flags.paths === "memory" && flags.signatures === "pool" && !flags.volatile;
  return isPlain && flags.placement === usualPlacement();
}
export const folder = pathFlag("data", "directory").pipe(Flag.withMetavar("FOLDER"));

/** Loads the definition of a protocol. */
export const loaded = (name: string) => Effect.promise(() => loadProtocol(name));
