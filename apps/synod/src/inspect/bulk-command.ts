/** What `synod runs` and `synod jobs` do when they get a filter in place of an id. */
import { plainFlag } from "@synod/cli/command-line";
import { messageOf } from "@synod/replica/internal";
import * as Argument from "effect/cli/Argument";
import * as Flag from "effect/cli/Flag";
import { word, type Asking, type Shown } from "./answering.ts";
import { applyToAll, matching, type BulkAction, type BulkOutcome, type Filter } from "./bulk.ts";
import { fields } from "./text.ts";

export const yesFlag = plainFlag("yes").pipe(Flag.withDescription("With a filter: do not ask for a confirmation"));

export function idOrFilter(thing: "run" | "job") {
  return word("ID", `The id of a ${thing}. Without it, all that the filter matches`).pipe(Argument.optional);
}

/** @throws Error unless the command has exactly one of the two */
export function requireIdOrFilter(hasId: boolean, hasFilter: boolean, flags: string): void {
  if (hasId === hasFilter) throw new Error(`expected either an id, or a filter by ${flags}`);
}

export async function onAll(asking: Asking, filter: Filter, action: BulkAction, isSure: boolean): Promise<Shown> {
  const { cluster, options, showProgress } = asking;
  const thing = "queue" in filter ? "job" : "run";
  const verb = action === "force-cancel" ? "cancel" : action;
  showProgress(`finding the ${thing}s`);
  const ids = await matching(cluster, filter, options);
  const matched = `${ids.length} ${thing}${ids.length === 1 ? "" : "s"}`;
  showProgress("");
  if (ids.length > 0 && !isSure && !(await asking.confirm(`This will ${verb} ${matched}.`)))
    throw new Error(`the filter matches ${matched}, and nothing was changed; to ${verb} them, add --yes`);
  let done = 0;
  const onProgress = (outcome: BulkOutcome): void => {
    done = outcome.done;
    showProgress(`${outcome.done + outcome.skipped + outcome.refused} of ${matched}`);
  };
  const outcome = await applyToAll(cluster, filter, ids, action, { onProgress, ...options }).catch((cause: unknown) => {
    throw new Error(`stopped after ${done} of ${matched}: ${messageOf(cause)}; repeat the command for the rest`, {
      cause,
    });
  });
  const { skipped, refused, firstRefusal } = outcome;
  if (refused > 0)
    throw new Error(`${done} of ${matched} are done, and ${refused} refused; the first: ${firstRefusal}`);
  return {
    lines: fields({ matched: ids.length, done, "in another state": skipped === 0 ? undefined : skipped }),
    data: { matched: ids.length, done, skipped },
  };
}
