import { knownByName } from "@synod/wire/internal";

/** A node cannot answer from its own replica. The call has had no effect. */
export class ReplicaUnavailable extends Error {
  static {
    knownByName(this, "ReplicaUnavailable");
  }

  override readonly name = "ReplicaUnavailable";

  constructor(reason: string) {
    super(`this node has no working replica, so ask another node: ${reason}`);
  }
}
