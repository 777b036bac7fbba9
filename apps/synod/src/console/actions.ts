/** All that the console can change. The cluster refuses these if the credentials allow only reading. */
import type { Actions, Outcome } from "@synod/cli/console-api";
import { fromReadableJson } from "@synod/client/internal";
import { awaitedSignals } from "../inspect/timeline.ts";
import type { Asked } from "./request.ts";
import type { Source } from "./source.ts";

export function actionsOf(
  cluster: Pick<Source["cluster"], "queue" | "workflow">,
): Readonly<Record<keyof Actions, (asked: Asked) => Promise<Outcome>>> {
  const action = (perform: (asked: Asked, id: string) => Promise<boolean>) => async (asked: Asked) => ({
    isDone: await perform(asked, asked.text("id")),
  });
  const workflowOf = (asked: Asked) => cluster.workflow(asked.text("workflow"));
  // Without the signal of the request: a confirmed action goes on if the page is closed.
  return {
    "retry-job": action((asked, id) => cluster.queue(asked.text("queue")).retry(id)),
    "retry-run": action((asked, id) => workflowOf(asked).retry(id)),
    "cancel-run": action((asked, id) => workflowOf(asked).cancel(id)),
    "force-cancel-run": action((asked, id) => workflowOf(asked).cancel(id, { force: true })),
    "remove-run": action((asked, id) => workflowOf(asked).remove(id)),
    "signal-run": action(async (asked, id) => {
      const workflow = workflowOf(asked);
      const name = asked.text("name");
      const value = fromReadableJson(asked.json("value"));
      // The wait may have ended while the dialog was open. The signal would then be kept, and end a later wait.
      const run = await workflow.get(id);
      return run !== undefined && awaitedSignals(run).includes(name) && workflow.signal(id, name, value);
    }),
  };
}
