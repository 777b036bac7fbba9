/** Decides which connections of etcd's clients stay open, as keys are revoked and certificates change. */
import type { EtcdServer, ServedAddress } from "@synod/etcd";
import { chainOf, keepChain, Trust } from "@synod/transports/internal/network";
import type { TlsKeys } from "@synod/transports/network";

type Judge = NonNullable<ServedAddress["judge"]>;

export class ClientJudge implements Judge {
  readonly handshaking = keepChain;
  readonly #ofNode: Trust;
  readonly #ofClients: Trust;
  #server: EtcdServer | undefined;

  /** @param own the keys of the node @param shown those for clients of etcd */
  constructor(own: TlsKeys | undefined, shown: TlsKeys | undefined) {
    this.#ofNode = new Trust(own);
    this.#ofClients = new Trust(shown);
    const renewing = (trust: Trust) => (keys: TlsKeys) => {
      trust.renew(keys);
      this.#server?.review();
    };
    own?.watch?.(renewing(this.#ofNode));
    shown?.watch?.(renewing(this.#ofClients));
  }

  revoke(keys: readonly string[]): void {
    for (const trust of [this.#ofNode, this.#ofClients]) trust.revoke(keys);
    this.#server?.review();
  }

  /** A revoked node cannot answer any call, so its clients must go to another one. */
  readonly verdictOn: Judge["verdictOn"] = (socket) => {
    const objection = this.#ofClients.objectionTo(chainOf(socket));
    if (this.#ofNode.isOwnRevoked || objection?.isRevoked === true) return "close";
    return objection === undefined ? "keep" : "drain";
  };

  /** From now on, each change is also applied to the open connections of this server. */
  oversee(server: EtcdServer): void {
    this.#server = server;
    server.review();
  }
}
