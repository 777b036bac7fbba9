/** The tables of all roles of a cluster. Filling them takes most of the time, so all searches in a cluster share them. */
import type { SmallCluster } from "@synod/museum/internal";
import { Messages } from "./messages.ts";
import { RoleTable } from "./role-table.ts";
import { StateReader } from "./state-text.ts";

export class Tables<Message extends { readonly kind: string }, Entry extends Message, Delivery> {
  readonly cluster: SmallCluster<Message, Entry, Delivery>;
  readonly messages: Messages<Message>;
  readonly roles: readonly RoleTable<Message, Entry, Delivery>[];
  readonly #reader: StateReader;

  constructor(cluster: SmallCluster<Message, Entry, Delivery>) {
    this.cluster = cluster;
    this.#reader = new StateReader(cluster.unused);
    this.messages = new Messages<Message>((posted) => cluster.votesIn(posted).length > 0);
    this.roles = cluster.roles.map((role) => new RoleTable(role, cluster, this.messages, this.#reader));
  }

  close(): void {
    this.#reader.close();
  }
}
