/** Joins the built page, the views and the actions into a running console. */
import { fileURLToPath } from "node:url";
import { errorMessage } from "@synod/storage/internal";
import { readBuiltPage, type PageFile } from "../built-page.ts";
import { actionsOf } from "./actions.ts";
import { Selections } from "./selections.ts";
import { serve, type Served } from "./server.ts";
import type { Source } from "./source.ts";
import { viewsOf } from "./views.ts";

/** The page is beside this program, both in the workspace and in the package `synod`. */
const built = fileURLToPath(new URL("../../../console/dist/page/", import.meta.url));

/** Its clients close with the cluster. Rejects if the page is not built, or the port is in use. */
export async function openConsole(source: Source, port: number): Promise<Served> {
  const selections = new Selections(source.cluster);
  const views = viewsOf(source, selections);
  return serve({ files: readPage(), views, actions: actionsOf(source.cluster, selections) }, port);
}

function readPage(): ReadonlyMap<string, PageFile> {
  try {
    const { page, index } = readBuiltPage(built);
    return page.set("/", index);
  } catch (cause) {
    throw new Error(`the page cannot be read: ${errorMessage(cause)}; build it with npm run assemble`, { cause });
  }
}
