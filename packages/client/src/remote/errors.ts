import { TaggedError } from "@synod/calls/internal";

/** No node can be reached, or all nodes refuse this client. Nothing was sent. */
export class Unreachable extends TaggedError("Unreachable")<{
  /** The answer of each endpoint. */
  readonly message: string;
  readonly cause?: unknown;
}> {}

/** The node that was asked does not answer the question, or the client may not ask it. */
export class NotAnswered extends TaggedError("NotAnswered")<{
  readonly message: string;
  readonly cause?: unknown;
}> {}
