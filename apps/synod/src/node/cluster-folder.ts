/** The flag for the folder that `synod init` creates, and the display of paths in it. */
import * as Flag from "effect/cli/Flag";
import { relative } from "node:path";
import { pathFlag } from "@synod/cli/path-flag";

export const folderOfCluster = pathFlag("dir", "directory").pipe(
  Flag.withMetavar("FOLDER"),
  Flag.withDescription(
    "The folder that contains the folders of the nodes, the clients and the authority. Default: synod-nodes",
  ),
  Flag.withDefault("synod-nodes"),
);

/** The path as somebody would type it in the working directory. */
export function shown(path: string): string {
  const here = relative("", path);
  return here.startsWith("..") || here === "" ? path : here;
}
