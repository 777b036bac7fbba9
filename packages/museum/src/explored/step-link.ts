/**
 * The steps of a small cluster as a link, of the kind that the playground takes. Each number is the place of the message
 * that arrives next, among all that were sent:
 *
 *     explored/exhibit-stale-promise-counted/requests/0/2/5/tick-proposer-1/7-unkept
 *
 * Limits of the cluster come before the steps, such as `ballots-5`, because some of its first messages depend on them.
 */
import { addressOf, nodeOf, nodeRoles, roleOf } from "@synod/protocol/internal";
import { LinkError } from "@synod/stage/internal";
import type { Exploration } from "./clusters.ts";
import type { HowFar } from "./small-cluster.ts";
import type { Step } from "./small-run.ts";

/** Steps of a small cluster. */
export interface Explored extends Exploration {
  readonly steps: readonly Step[];
}

/** The largest number of steps in a link. */
const mostSteps = 1000;

const limitNames = ["ballots", "slots", "nodes"] as const;

const isLimit = (part: string): boolean => /^(ballots|slots|nodes)-[1-9]$/.test(part);

export const isStepLink = (text: string): boolean => /^([^#]*#)?explored\//.test(text.trim());

export function writeStepLink({ target, begins, steps, ...howFar }: Explored): string {
  const limits = limitNames.flatMap((name) => (howFar[name] === undefined ? [] : [`${name}-${howFar[name]}`]));
  return ["explored", `${target.kind}-${target.name}`, begins, ...limits, ...steps.map(writeStep)].join("/");
}

function writeStep(step: Step): string {
  const does = step.act === "deliver" ? step.message : `${step.act}-${roleOf(step.role)}-${nodeOf(step.role)}`;
  return `${does}${step.isDiskLost === true ? "-unkept" : ""}`;
}

/** @throws LinkError */
export function readStepLink(text: string): Explored {
  const [, name = "", begins = "", ...rest] = text
    .trim()
    .replace(/^[^#]*#/, "")
    .replace(/(\/at-\d{1,5})?\/?$/, "")
    .split("/");
  const [, kind = "", which = ""] = /^(protocol|exhibit)-([a-z0-9-]{1,80})$/.exec(name) ?? [];
  if (kind !== "protocol" && kind !== "exhibit") {
    throw new LinkError(`expected protocol-NAME or exhibit-NAME, got ${JSON.stringify(name.slice(0, 80))}`);
  }
  if (!/^[a-z-]{1,80}$/.test(begins)) {
    throw new LinkError(
      `expected how the cluster begins, such as requests, got ${JSON.stringify(begins.slice(0, 80))}`,
    );
  }
  const limits = rest.filter(isLimit).map((limit) => limit.split("-"));
  const howFar: HowFar = Object.fromEntries(limits.map(([limited = "", highest]) => [limited, Number(highest)]));
  const steps = rest.filter((part) => !isLimit(part));
  if (steps.length > mostSteps) throw new LinkError(`expected at most ${mostSteps} steps, got ${steps.length}`);
  return { target: { kind, name: which }, begins, ...howFar, steps: steps.map(readStep) };
}

function readStep(text: string): Step {
  const [, message, act, roleName, node, unkept] =
    /^(?:(\d{1,6})|(tick|restart)-([a-z-]+)-(\d{1,9}))(-unkept)?$/.exec(text) ?? [];
  const kept = unkept === undefined ? {} : { isDiskLost: true };
  if (message !== undefined) return { act: "deliver", message: Number(message), ...kept };
  const role = nodeRoles.find((each) => each === roleName);
  if ((act !== "tick" && act !== "restart") || role === undefined) {
    throw new LinkError(`expected a step such as 7 or restart-acceptor-2, got ${JSON.stringify(text.slice(0, 80))}`);
  }
  return { act, role: addressOf(role, Number(node)), ...kept };
}
