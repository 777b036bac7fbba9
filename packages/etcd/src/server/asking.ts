/** Calls the store for clients of etcd, and converts its errors to those of etcd. */
import type { CallOptions } from "@synod/calls/internal";
import { setImmediate } from "node:timers/promises";
import { codes, etcdError, GrpcError, unexpected, type EtcdErrorName } from "../errors.ts";
import type { Call } from "./method.ts";
import type { ReadOptions } from "../store.ts";

/**
 * How long a call of the store may take, in milliseconds: as long as the client waits, but not longer than etcd would
 * try.
 */
export const longestMs = 7000;

export function optionsOf({ timeoutMs = longestMs }: Call): CallOptions {
  return { deadlineMs: Math.min(timeoutMs, longestMs) };
}

export function readOptionsOf(call: Call, isSerializable: boolean): ReadOptions {
  return isSerializable ? { ...optionsOf(call), consistency: "serializable" } : optionsOf(call);
}

/** The errors of etcd that correspond to refusals of the store. */
const refusals: Readonly<Record<string, EtcdErrorName>> = {
  compacted: "compacted",
  futureRevision: "futureRevision",
  duplicateKey: "duplicateKey",
  noKey: "keyNotFound",
  noLease: "leaseNotFound",
  leaseExists: "leaseExists",
  noSpace: "noSpace",
  keyOutside: "permissionDenied",
  accountsChanged: "tooManyRequests",
};

/**
 * The errors of etcd that correspond to errors of the client, by their names. Clients of etcd assume that nothing has
 * changed unless the error is `timeout` or `stopped`.
 */
const failures: Readonly<Record<string, EtcdErrorName>> = {
  LimitError: "requestTooLarge",
  Timeout: "timeout",
  NoQuorum: "timeout",
  NotAnswered: "timeout",
  SessionExpired: "timeout",
  MachineHalted: "timeout",
  UnreadableReply: "timeout",
  Cancelled: "timeout",
  NotPermitted: "permissionDenied",
  Closed: "stopped",
};

export const cancelled = (): GrpcError => new GrpcError(codes.cancelled, "context canceled");

/**
 * A node that was paused reads a call together with its cancellation. Such a call could undo what its client has done meanwhile.
 * This waits until all that has arrived was read, and rejects if the call is cancelled by then.
 */
export async function requireWanted({ signal }: Call): Promise<void> {
  await setImmediate();
  if (signal.aborted) throw cancelled();
}

/** Waits for an answer of the store. Rejects with a GrpcError that explains why there is none. */
export function asked<Answer>(answer: Promise<Answer>): Promise<Answer> {
  return answer.catch(throwGrpcError);
}

export function throwGrpcError(failure: unknown): never {
  throw grpcErrorOf(failure);
}

export function grpcErrorOf(failure: unknown): GrpcError {
  if (failure instanceof GrpcError) return failure;
  const {
    name,
    _tag: tag = name,
    reason,
    message,
    outcome,
    mayTakeEffect,
  } = Object(failure) as Record<string, unknown>;
  const refused = (code: number): GrpcError => new GrpcError(code, `synod: ${String(message)}`);
  switch (tag) {
    case "StoreError": {
      const known = refusals[String(reason)];
      return known === undefined ? refused(codes.failedPrecondition) : etcdError(known);
    }
    case "Overloaded":
      return etcdError(mayTakeEffect === false ? "tooManyRequests" : "timeout");
    case "CommandRefused":
      if (outcome === "refused") return refused(codes.invalidArgument);
      return etcdError(outcome === "not-run" ? "tooManyRequests" : "timeout");
    case "ChangeRefused":
      return refused(codes.failedPrecondition);
    case "ReplicaUnavailable":
      return refused(codes.unavailable);
    case "WrongService":
      return refused(codes.unimplemented);
    default: {
      const known = failures[String(tag)];
      return known === undefined ? unexpected(failure) : etcdError(known);
    }
  }
}
