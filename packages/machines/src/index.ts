/** Machines with JSON commands, together with the names of the replica and of the key-value store. */
export * from "@synod/replica";
export * from "@synod/store";
export { jsonMachine, type JsonMachineOptions } from "./json.ts";
export { encodeJson, readJson } from "./json-text.ts";
export { decodeState, encodeState } from "./state.ts";
export { withoutSessions } from "./backup.ts";
export {
  defineMachine,
  type CommandContext,
  type MachineDefinition,
  type MachineOptions,
} from "./defined/definition.ts";
export { InvalidInput, type StandardSchema } from "./standard-schema.ts";
