/** Runs roles as actors in worker threads. */
export type { MachineModule, RoleRecovery, RoleReport, ThreadReport, NoticeEvent } from "./control.ts";
export { ActorError, UnknownActor } from "./errors.ts";
export { planThreads, endpointOf, placements, type Placement, type ThreadPlan } from "./placement.ts";
export type { AnyMessage, QuorumSizes } from "@synod/protocol";
export { runnable } from "./protocols/hosted.ts";
export type { ActorContext, HostedProtocol, NodePlan, Part, RunnableProtocol } from "./protocols/hosted.ts";
export { loadProtocol, protocols } from "./protocols/index.ts";
export { runPromise } from "./real-time.ts";
export type { ActorState } from "./child.ts";
export type { SigningPlace } from "./signing.ts";
export { Supervisor } from "./supervisor.ts";
export type { SupervisorSettings } from "./supervisor-settings.ts";
export type { PathKind } from "@synod/transports/message-port";
