/** Checks the option `machines`. */
import type { MachineDefinition } from "@synod/machines/internal";
import { builtInMachines } from "@synod/workflows/internal";

export function isDefinitions(value: unknown): boolean {
  return Array.isArray(value) && value.every((each) => typeof each?.commands === "object" && "url" in each);
}

/** Describes the first name that cannot be used. */
export function faultOfNames(machines: readonly MachineDefinition[]): string | undefined {
  const names = [...builtInMachines, ...machines].map(({ name }) => name);
  const twice = names.find((name, index) => names.indexOf(name) !== index);
  return twice && `two machines have the name ${twice}; list only the newest version`;
}
