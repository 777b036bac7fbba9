/** The parts in which nodes on separate machines differ: a thrifty leader, and clients that read at a replica, as etcd's server does. */
import { Session, type SessionOptions } from "@synod/client";
import { forwarded } from "@synod/client/internal";
import type { MultiParts } from "../src/protocols/multi/multi.ts";

class SessionBesideReplica extends Session {
  constructor(options: SessionOptions) {
    const { nodes } = options.access;
    // The nodes of an access change.
    const access = Object.create(options.access, { isPipelined: { value: true } });
    super({ ...options, access, replica: nodes[options.client % nodes.length] });
  }

  override submitQuery: Session["submitQuery"] = (encode, decode, resolve, reject, options) =>
    super.submitQuery(encode, decode, resolve, reject, forwarded({ ...options, staleMs: 0 }));
}

export const separateNodes: Partial<MultiParts> = {
  configuration: (usual) => ({ ...usual, isThrifty: true }),
  staleReads: () => true,
  session: (options) => new SessionBesideReplica(options),
};
