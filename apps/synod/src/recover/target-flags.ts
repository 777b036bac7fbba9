/** The flags that name the nodes or the peer in which a new cluster begins. */
import { loadTarget, nodeVariables, type NodeFlag } from "@synod/node/internal";
import * as Option from "effect/Option";
import * as Flag from "effect/cli/Flag";
import { pathFlag } from "@synod/cli/path-flag";
import { flagsOf, typedFlags } from "../node/flags.ts";

export const targetFlags = {
  dir: pathFlag("dir", "directory").pipe(
    Flag.withMetavar("FOLDER"),
    Flag.withDescription("The folder from synod init. Its nodes become the members of the new cluster"),
    Flag.optional,
  ),
  config: pathFlag("config", "file").pipe(
    Flag.withMetavar("FILE"),
    Flag.withDescription("The configuration of a member of the new cluster; repeat this flag for each"),
    Flag.atLeast(0),
  ),
  /** Those of `synod node`, so that the command line of a node works here too. */
  settings: flagsOf(nodeVariables),
};

export function targetOf(flags: {
  readonly dir: Option.Option<string>;
  readonly config: readonly string[];
  readonly settings: Readonly<Record<NodeFlag, Option.Option<string>>>;
}): ReturnType<typeof loadTarget> {
  return loadTarget({ dir: Option.getOrUndefined(flags.dir), files: flags.config, flags: typedFlags(flags.settings) });
}
