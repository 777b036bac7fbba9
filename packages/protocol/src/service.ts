/**
 * The messages between a client and a replicated state machine. They are the same in every protocol, so all protocols
 * have the same client. `Access` describes how the protocols differ for a client.
 */
import type { LayoutsOf } from "./layout.ts";
import type { Value } from "./value.ts";

/** A client asks for a command to be chosen. */
export interface Request {
  readonly kind: "Request";
  /** The client's own number for this request; a refusal names it. */
  readonly sequence: number;
  /** The command to choose: bytes that only the state machine reads. */
  readonly command: Value;
}

/** The answer of the replicated state machine, unchanged. */
export interface Response {
  readonly kind: "Response";
  /** Bytes that only the client reads. */
  readonly reply: Uint8Array;
}

/** This proposer is not the leader. */
export interface Redirect {
  readonly kind: "Redirect";
  /** The sequence of the refused request or read. */
  readonly sequence: number;
  /** The node that leads as far as this proposer knows, or 0. */
  readonly leader: number;
}

/** This role has reached a limit, and refuses the request or read. */
export interface Overloaded {
  readonly kind: "Overloaded";
  /** The sequence of the refused request or read. */
  readonly sequence: number;
}

/** This proposer cannot reach enough acceptors. */
export interface NoQuorum {
  readonly kind: "NoQuorum";
  /** The sequence of the refused request or read. */
  readonly sequence: number;
  /** Acceptors that have answered recently. */
  readonly reachable: number;
  /** Acceptors that a quorum needs. */
  readonly needed: number;
}

/** A client asks for a linearizable read that is confirmed by the leader and writes no log. */
export interface Read {
  readonly kind: "Read";
  /** The client's own number for this read; a refusal names it. */
  readonly sequence: number;
  /** The node whose learner should answer. */
  readonly learner: number;
  /** Bytes that only the state machine reads. */
  readonly query: Uint8Array;
}

/**
 * A client asks a replica for a read whose answer may be old. Only some protocols have it, because the replica must
 * know how old its state is.
 */
export interface StaleRead {
  readonly kind: "StaleRead";
  /** As in a `Read`. */
  readonly sequence: number;
  /**
   * The answer includes everything that was acknowledged this long before the read arrived, in milliseconds. With
   * `anyAgeMs`, the replica answers from its present state, even if it cannot reach the other nodes.
   */
  readonly staleMs: number;
  /** Bytes that only the state machine reads. */
  readonly query: Uint8Array;
}

/** The `staleMs` of a read whose answer may be of any age. */
export const anyAgeMs = Number.MAX_SAFE_INTEGER;

export type ServiceMessage = Request | Response | Redirect | Overloaded | NoQuorum | Read;

/** The first rows of the layout of each protocol with this service. */
export const serviceLayout: LayoutsOf<ServiceMessage> = {
  Request: { sequence: "integer", command: "bytes" },
  Response: { reply: "bytes" },
  Redirect: { sequence: "integer", leader: "integer" },
  Overloaded: { sequence: "integer" },
  NoQuorum: { sequence: "integer", reachable: "integer", needed: "integer" },
  Read: { sequence: "integer", learner: "integer", query: "bytes" },
};

/** In place of the node that should answer a read: every replica answers. */
export const everyReplica = 0;

/** How clients use a protocol's service. */
export interface Access {
  /** The nodes that currently have a proposer and a learner. */
  readonly nodes: readonly number[];
  /** The nodes that have only an acceptor, and so answer no client. They never change. */
  readonly witnesses?: readonly number[];
  /** The nodes that the client can reach now, if it knows them. It sends requests only to these. */
  readonly reachable?: readonly number[];
  /**
   * Whether a large answer is arriving slowly. Other answers may wait behind it.
   *
   * @param lateMs how long an answer has been late. For a short time, it is enough that a large one has begun to arrive.
   */
  readonly isReceiving?: (lateMs?: number) => boolean;
  /**
   * Where a client sends a request: to the leader; to every proposer; to every acceptor, and also to a proposer when
   * the answer is late; or to any one member, which also answers and has the address of a learner.
   */
  readonly requests: "leader" | "proposers" | "acceptors" | "member";
  /** The nodes that have an acceptor, for requests that go to acceptors. */
  readonly acceptors: readonly number[];
  /** Whether the leader confirms reads without a log write, or reads are chosen in the log like commands. */
  readonly reads: "confirmed" | "logged";
  /** Whether replicas accept a `StaleRead`. If not, the client sends a normal read. */
  readonly staleReads?: boolean;
  /** Whether replicas may apply commands in different orders. Then the same slot can mean different states. */
  readonly unordered?: boolean;
  /**
   * The number of equal answers, from different learners, that a client needs. If it is above 1, every learner answers.
   */
  readonly answers: number;
  /** Requests of one session that may be outstanding at once. */
  readonly requestsUnderWay: number;
  /** The same for reads; 4 by default. */
  readonly readsUnderWay?: number;
  /** Whether more of both may be outstanding if the round trip is long. */
  readonly isPipelined?: boolean;
  /** Bytes of one request or read; `limits.valueBytes` by default. */
  readonly requestBytes?: number;
}

/**
 * The usual access: the leader accepts requests and confirms reads, and one answer is enough. `nodes` have all three
 * roles.
 */
export function leaderAccess(nodes: readonly number[]): Access {
  return { nodes, requests: "leader", acceptors: nodes, reads: "confirmed", answers: 1, requestsUnderWay: 4 };
}
