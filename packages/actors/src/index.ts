/** Runs roles as actors in worker threads. */
export * from "./control.ts";
export { importDefinitions } from "./definitions.ts";
export * from "./errors.ts";
export * from "./machine-module.ts";
export type { NodeCertificates } from "./network/certificate-questions.ts";
export { generationFile, readGeneration, replacedNotice, writeGeneration } from "./network/generation.ts";
export { newDisk } from "./network/known-disks.ts";
export { revokedFile, writeRevokedFile } from "./network/revoked-file.ts";
export * from "./network/settings.ts";
export type * from "./network/traffic.ts";
export * from "./node-keys.ts";
export { NodeStarts } from "./node-starts.ts";
export * from "./placement.ts";
export type { AnyMessage, Joiners, ProtocolOptions, QuorumSizes, Service } from "@synod/protocol";
export {
  runnable,
  type ActorContext,
  type HostedProtocol,
  type NodePlan,
  type Part,
  type Plan,
  type RunnableProtocol,
  type Surroundings,
} from "./protocols/hosted.ts";
export * from "./protocols/index.ts";
export * from "./real-time.ts";
export { roleFolder, type ActorState, type ClusterFolder } from "./child.ts";
export type { SigningPlace, SigningSettings } from "./signing.ts";
export * from "./supervisor.ts";
export type { SupervisorSettings } from "./supervisor-settings.ts";
export type { PathKind } from "@synod/transports/message-port";
