/** The part beside a replica that takes the calls which no replica runs itself, as an executor's dispatcher does. */
import type { Address, RoleStatus } from "@synod/protocol";
import type { Respond } from "@synod/replica/internal";

export interface Dispatching {
  request(request: Uint8Array): void;
  /** Whether a read is for it, and not for the replica. */
  takes(query: Uint8Array): boolean;
  read(client: Address, query: Uint8Array): void;
  /** Gets each message that arrives for the learner. */
  heard(message: unknown): void;
  tick(): void;
  /** The replica has applied a slot, or has installed a snapshot. */
  advance(): void;
  status(): RoleStatus;
  close(): void;
}

/** What the replication gives it. */
export interface DispatchingParts {
  readonly respond: Respond;
  /** Whether the replica may differ from the others. */
  readonly isInDoubt: () => boolean;
}
