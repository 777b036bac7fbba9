/** What `check` and `replay` can run: protocols, exhibits, and workflows, whose runs are async and need Node. */
import * as museum from "@synod/museum/internal";
import type { SeedOptions, Target } from "@synod/museum/internal";
import type { Run, RunOptions } from "@synod/simulator";
import { checkWorkflowOptions, simulateWorkflows, workflowSituations } from "@synod/world/internal/workflows";
import { setImmediate } from "node:timers/promises";

export const workflows: Target = { kind: "protocol", name: "workflows" };
const usual: Target = { kind: "protocol", name: museum.usualProtocol };

/** A power of two, so that the variants of a seed with workflows have them, too. */
const seedsPerWorkflowSeed = 8;

export function isWorkflows(target: Target): boolean {
  return isSame(target, workflows);
}

/** The runs of a check for one seed. Some seeds of the usual protocol run a second time, with workflows. */
export function targetsOf(target: Target, seed: number): readonly Target[] {
  return isSame(target, usual) && seed % seedsPerWorkflowSeed === 0 ? [target, workflows] : [target];
}

/** @throws RangeError for an unknown target or invalid settings, before any seed is run */
export function executorOf(settings: SeedOptions): (options: RunOptions) => Run | Promise<Run> {
  if (!isWorkflows(settings.target)) return museum.executorOf(settings);
  const shared = museum.sharedOptionsOf(settings);
  checkWorkflowOptions({ ...shared, seed: 0 });
  return (each) => simulateWorkflows({ ...shared, ...each }, setImmediate);
}

export function protocolOf(target: Target): string {
  return isWorkflows(target) ? target.name : museum.protocolOf(target);
}

/** The situations that the runs of a check should reach regularly, by name. */
export function situationsOf(target: Target): Readonly<Record<string, string>> {
  if (isWorkflows(target)) return workflowSituations;
  return { ...museum.situationsOf(target), ...(isSame(target, usual) ? workflowSituations : {}) };
}

export function faultsOf(target: Target, names: readonly string[]): ReturnType<typeof museum.faultsOf> {
  return museum.faultsOf(isWorkflows(target) ? usual : target, names);
}

function isSame(one: Target, other: Target): boolean {
  return one.kind === other.kind && one.name === other.name;
}
