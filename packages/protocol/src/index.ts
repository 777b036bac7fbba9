/**
 * The roles of the protocols as deterministic state machines. They read no clock, draw no random numbers of their own,
 * and use no network or disk.
 */
export { addressOf, nodeOf, roleOf, showAddress, type Role, type NodeRole, type Address } from "./address.ts";
export { nextBallot, ballotOwner, type Ballot } from "./ballot.ts";
export { namedLayout, asNamedEntry, Decrees } from "./decrees.ts";
export type { Named, Full, DecreeMessage, DecreesOptions } from "./decrees.ts";
export type { QuorumSizes, ProtocolDefinition, AnyMessage } from "./definition.ts";
export { keyOf, type Digest } from "./digest.ts";
export { layouts, type Layout, type LayoutsOf } from "./layout.ts";
export { newOutput } from "./output.ts";
export type { Envelope, Output, RoleMachine, RoleStatus, Random, Clock, RoleReport } from "./output.ts";
export { majority, flexible, weighted, QuorumError, type QuorumSystem } from "./quorum.ts";
export { valueToPropose, type Value, type Proposal } from "./value.ts";
export { limits, tickMilliseconds, timing, type Timing } from "./limits.ts";
export type { Sources, ReplicaDelivery, ReplicatedLearner, Slot, Chosen, CatchUpMessage } from "./replication/index.ts";
export type { Change, ChangeRefused } from "./reconfiguration/index.ts";
export { leaderAccess } from "./service.ts";
export type { Request, Response, Overloaded, NoQuorum, Read, StaleRead, ServiceMessage, Access } from "./service.ts";
export type { Statement, Seals, Signatures } from "./signature.ts";
