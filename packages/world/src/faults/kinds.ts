/**
 * All kinds of faults, and their names.
 */
import { diskFaults } from "./disk.ts";
import type { FaultKind } from "./fault.ts";
import { nearest } from "./nearest.ts";
import { lieFaults } from "./lies.ts";
import { memberFaults } from "./members.ts";
import { networkFaults } from "./network.ts";
import { clientsFaults } from "./clients.ts";
import { processFaults } from "./process.ts";

export const faultKinds: readonly FaultKind[] = [
  ...networkFaults,
  ...diskFaults,
  ...processFaults,
  ...clientsFaults,
  ...lieFaults,
  ...memberFaults,
];

const usualKinds = faultKinds.filter(
  ({ onlyByName, needsLiars, inCornerCases }) => onlyByName !== true && needsLiars !== true && inCornerCases !== true,
);

/** The faults injected by default: all that the protocols must tolerate. */
export const usualFaults: readonly string[] = usualKinds.map(({ name }) => name);

/** The names of groups of faults. A group contains its usual kinds, or all if it has no usual ones. */
export const faultGroups = ["all", "none", "network", "disk", "process", "clients", "liars", "members"] as const;

/**
 * The kinds for names of kinds and groups, each once.
 *
 * @throws RangeError for an unknown name, and for `none` together with others
 */
export function resolveFaults(names: readonly string[]): readonly FaultKind[] {
  if (names.includes("none") && names.length > 1) {
    throw new RangeError(`faults: expected either none or other names, not both, got ${names.join(", ")}`);
  }
  const asked = new Set(names.flatMap(kindsOf));
  return faultKinds.filter((kind) => asked.has(kind));
}

/** The kinds for a run. If it has lying nodes, lies are included in `all`. */
export function faultsOfRun(names: readonly string[], hasLiars: boolean): readonly FaultKind[] {
  const withLies = hasLiars && names.includes("all") ? [...names, "liars"] : names;
  return resolveFaults(withLies).filter(({ needsLiars }) => hasLiars || needsLiars !== true);
}

/** The kinds that may be used in the corner cases of a run with these names. */
export function cornerKinds(names: readonly string[]): readonly FaultKind[] {
  const usual = resolveFaults(names);
  return faultKinds.filter(
    (kind) => usual.includes(kind) || (kind.inCornerCases && (names.includes("all") || names.includes(kind.group))),
  );
}

function kindsOf(name: string): readonly FaultKind[] {
  if (name === "none") return [];
  if (name === "all") return usualKinds;
  const found = faultKinds.find((kind) => kind.name === name);
  if (found !== undefined) return [found];
  if (name === "liars") return lieFaults;
  if (name === "members") return memberFaults;
  const group = usualKinds.filter((kind) => kind.group === name);
  if (group.length > 0) return group;
  throw new RangeError(`faults: ${refusal(name)}`);
}

function refusal(name: string): string {
  const near = nearest(name, [...faultGroups, ...faultKinds.map((kind) => kind.name)]);
  if (near.length > 0) return `there is no ${JSON.stringify(name)} (did you mean ${near.join(" or ")}?)`;
  return `there is no ${JSON.stringify(name)}; the groups are ${faultGroups.join(", ")}, and the README of @synod/world has a table of all kinds`;
}
