/** The calls of the store that only Synod's own packages use. */
import { type CallOptions, type QueryOptions, eachOf } from "@synod/calls/internal";
import { encodeImport, encodeStatus, readImported, readStatus } from "@synod/store/internal";
import type { ImportBatch, RangePage, RangeRequest, StoreStatus } from "@synod/store/internal";
import type { Connection } from "../session/connection.ts";
import { sessionPages, tellPages } from "./whole-range.ts";

/** @throws TypeError for an object that only has some methods of a client */
export function internalsOf(client: object): StoreInternals {
  const { internals } = client as { readonly internals?: StoreInternals };
  if (internals !== undefined) return internals;
  throw new TypeError("expected a client of the store, such as cluster.client(), got another object");
}

export class StoreInternals {
  readonly connection: Connection;

  constructor(connection: Connection) {
    this.connection = connection;
  }

  status(options?: QueryOptions): Promise<StoreStatus> {
    return this.connection.session.query(encodeStatus, readStatus, options);
  }

  /** Writes changes of another store with their revisions. See `imports.ts` of @synod/store. */
  async importChanges(batch: ImportBatch, options?: CallOptions): Promise<ReturnType<typeof readImported>> {
    this.connection.requireRevisions();
    return this.connection.session.command((command) => encodeImport(command, batch), readImported, options);
  }

  /** The pages of a range, all as of one revision. The options apply to each page. */
  pages(request: RangeRequest, options?: QueryOptions): AsyncIterable<RangePage> {
    return eachOf(tellPages(request, sessionPages(this.connection.session, options)));
  }
}
