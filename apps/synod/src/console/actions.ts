/** All that the console can change. The cluster refuses these if the credentials allow only reading. */
import type { Actions, AnswerTo, Outcome } from "@synod/cli/console-api";
import { fromReadableJson } from "@synod/client/internal";
import type { Workflow } from "@synod/workflows/internal/worker";
import type { Asked } from "./request.ts";
import type { Selections } from "./selections.ts";
import type { Source } from "./source.ts";

type Handler = (asked: Asked) => Promise<Outcome>;

export function actionsOf(
  cluster: Pick<Source["cluster"], "inspect" | "queue" | "workflow">,
  selections: Selections,
): { readonly [Action in keyof Actions]: (asked: Asked) => Promise<AnswerTo<Action>> } {
  const inspector = cluster.inspect();
  const action =
    (perform: (asked: Asked, id: string) => Promise<boolean>): Handler =>
    async (asked) => ({ isDone: await perform(asked, asked.text("id")) });
  const onRun = (perform: (workflow: Workflow, id: string) => Promise<boolean>): Handler =>
    action(async (asked, id) => {
      const workflow = cluster.workflow(asked.text("workflow"));
      // Another run may have got the id while the dialog was open.
      return (await workflow.get(id))?.startedAt === asked.requiredWhole("startedAt") && perform(workflow, id);
    });
  // Without the signal of the request: a confirmed action goes on if the page is closed.
  return {
    "retry-job": action((asked, id) => cluster.queue(asked.text("queue")).retry(id)),
    "remove-job": action((asked, id) => cluster.queue(asked.text("queue")).remove(id)),
    "retry-run": onRun((workflow, id) => workflow.retry(id)),
    "cancel-run": onRun((workflow, id) => workflow.cancel(id)),
    "force-cancel-run": onRun((workflow, id) => workflow.cancel(id, { force: true })),
    "remove-run": onRun((workflow, id) => workflow.remove(id)),
    "signal-run": action((asked, id) => {
      const wait = {
        workflow: asked.text("workflow"),
        id,
        signal: asked.text("name"),
        since: asked.requiredWhole("since"),
      };
      return inspector.answer(wait, fromReadableJson(asked.json("value")));
    }),
    select: (asked) => selections.select(asked),
    apply: async (asked) => selections.apply(asked),
    stop: async (asked) => selections.stop(asked),
  };
}
