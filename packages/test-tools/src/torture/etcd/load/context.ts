import type { ClientContext } from "../client/client.ts";

/** What a client of the load needs. */
export interface EtcdContext extends ClientContext {
  /** The latest leases, which any client may give to its keys. Some of them have ended. */
  readonly leases: bigint[];
  /** Aborts when the client should finish its work. */
  readonly last: AbortSignal;
  /** Aborts when the run ends early. Then nothing more must be waited for. */
  readonly stop: AbortSignal;
}
