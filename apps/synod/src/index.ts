/**
 * The exports of `import ... from "synod"`: clusters, their clients and errors, and state machines. The complete
 * packages are available as `synod/cluster`, `synod/protocol/multi` and so on.
 */
export * from "@synod/client";
export * from "@synod/cluster";
export { defineMachine, type CommandContext, type MachineDefinition } from "@synod/machines";
export { jsonMachine, RefusalError, type JsonMachineOptions, type StateMachine } from "@synod/machines";
