/** Which jobs or runs a request means. The lists refuse other states and tags. */
import type { JobGroup, RunGroup } from "@synod/cli/console-api";
import type { RunListOptions } from "@synod/workflows/internal/worker";
import type { Filter } from "../inspect/bulk.ts";
import type { Asked } from "./request.ts";

export function runFilterOf(asked: Asked): Pick<RunListOptions, "state" | "tags"> {
  const tags = asked.optional("tags") === undefined ? undefined : (asked.json("tags") as RunListOptions["tags"]);
  return { state: asked.optional("state") as RunGroup | undefined, tags };
}

export function filterOf(asked: Asked): Filter {
  const queue = asked.optional("queue");
  return queue === undefined
    ? { workflow: asked.text("workflow"), ...runFilterOf(asked) }
    : { queue, state: asked.text("state") as JobGroup };
}
