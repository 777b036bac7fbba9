/** Checks the option `machines`. */
import type { BuiltInMachine, MachineDefinition } from "@synod/machines/internal";

export function isDefinitions(value: unknown): boolean {
  return Array.isArray(value) && value.every((each) => typeof each?.commands === "object" && "url" in each);
}

/** Describes the first name that cannot be used. */
export function faultOfNames(
  builtIn: readonly BuiltInMachine[],
  machines: readonly MachineDefinition[],
): string | undefined {
  const names = [...builtIn.map(({ definition }) => definition), ...machines].map(({ name }) => name);
  const twice = names.find((name, index) => names.indexOf(name) !== index);
  return twice && `two machines have the name ${twice}; list only the newest version`;
}
