/**
 * The exports of `import ... from "synod"`: clusters, their clients and errors, and state machines. The complete
 * packages are available as `synod/cluster`, `synod/protocol/multi` and so on.
 */
import type { RemoteCluster } from "@synod/client";
import type { JoinOptions } from "@synod/node";

export * from "@synod/client";
export * from "@synod/cluster";
export { defineMachine, type CommandContext, type MachineDefinition, type MachineOptions } from "@synod/machines";
export { jsonMachine, RefusalError, type JsonMachineOptions, type StateMachine } from "@synod/machines";

/** A node inside your service, and a client of its cluster: see `joinCluster` of `synod/node`, which is loaded on demand. */
export async function joinCluster(options?: JoinOptions): Promise<RemoteCluster> {
  return (await import("@synod/node")).joinCluster(options);
}
export type { JoinOptions };
