/**
 * The messages of primary-backup with a view server, and their flow. Courses on distributed systems begin with this
 * arrangement (MIT 6.824, spring 2013, lab 2: "Primary/Backup Key/Value Service"). This is a first attempt at it;
 * `server.ts` explains its naive parts.
 *
 *     views                  server  -> view server : Ping          every few ticks: it is alive, and acts in this view
 *                            view server -> server  : View          names the primary and the backup
 *                            client  -> view server : AskView
 *
 *     writing                client  -> primary     : Put
 *                            primary -> backup      : Forward
 *                            backup  -> primary     : Forwarded
 *                            primary -> client      : PutReply
 *
 *     reading                client  -> primary     : Get
 *                            primary -> client      : GetReply
 *
 *     a new backup           primary -> backup      : Transfer      the whole data
 *                            backup  -> primary     : Transferred
 */
import { layouts } from "../../layout.ts";

/** The number of a view, from 1; 0 for none. */
export type ViewNumber = number;

/** A server shows that it is alive. */
export interface Ping {
  readonly kind: "Ping";
  /** The view in which the server acts. A primary acts in a view once its backup has the whole data. */
  readonly view: ViewNumber;
}

/** Names the primary and the backup. Also a log entry of the view server. */
export interface View {
  readonly kind: "View";
  readonly view: ViewNumber;
  /** The node of the primary. */
  readonly primary: number;
  /** The node of the backup, or 0 if there is none. */
  readonly backup: number;
}

export interface AskView {
  readonly kind: "AskView";
}

export interface Put {
  readonly kind: "Put";
  /** The client's own number for this request, which grows. A request with the same number is the same request. */
  readonly sequence: number;
  readonly key: Uint8Array;
  readonly value: Uint8Array;
  /** True to remove the key. */
  readonly removed: boolean;
}

export interface PutReply {
  readonly kind: "PutReply";
  readonly sequence: number;
  /** The view in which the server considers itself the primary. */
  readonly view: ViewNumber;
}

export interface Get {
  readonly kind: "Get";
  readonly sequence: number;
  readonly key: Uint8Array;
}

export interface GetReply {
  readonly kind: "GetReply";
  readonly sequence: number;
  /** The view in which the server considers itself the primary. */
  readonly view: ViewNumber;
  readonly found: boolean;
  /** Empty unless found. */
  readonly value: Uint8Array;
}

/** This server does not consider itself the primary. */
export interface NotPrimary {
  readonly kind: "NotPrimary";
  readonly sequence: number;
}

/** A write that the primary sends to the backup. Also a log entry of both. */
export interface Forward {
  readonly kind: "Forward";
  readonly view: ViewNumber;
  /** The address of the client, and the number of its request, so that the write is carried out only once. */
  readonly client: number;
  readonly sequence: number;
  readonly key: Uint8Array;
  readonly value: Uint8Array;
  readonly removed: boolean;
  /** The version number of this key. A write that arrives after a newer one is ignored. */
  readonly version: number;
}

export interface Forwarded {
  readonly kind: "Forwarded";
  readonly view: ViewNumber;
  readonly client: number;
  readonly sequence: number;
}

/** The complete data, which replaces the data of the backup. Also a log entry, with which a log segment begins. */
export interface Transfer {
  readonly kind: "Transfer";
  readonly view: ViewNumber;
  readonly rows: readonly Row[];
  readonly clients: readonly ClientRow[];
}

export interface Row {
  readonly key: Uint8Array;
  readonly value: Uint8Array;
  /** True if the key was removed. The version number is still needed. */
  readonly removed: boolean;
  readonly version: number;
}

/** The last request of a client that was carried out. */
export interface ClientRow {
  readonly client: number;
  readonly sequence: number;
}

export interface Transferred {
  readonly kind: "Transferred";
  readonly view: ViewNumber;
}

export type Message =
  | Ping
  | View
  | AskView
  | Put
  | PutReply
  | Get
  | GetReply
  | NotPrimary
  | Forward
  | Forwarded
  | Transfer
  | Transferred;

/** What goes to stable storage. */
export type Entry = View | Forward | Transfer;

const write = { key: "bytes", value: "bytes", removed: "flag" } as const;

/** The order of kinds and fields on the wire. */
export const layout = layouts<Message>({
  Ping: { view: "integer" },
  View: { view: "integer", primary: "integer", backup: "integer" },
  AskView: {},
  Put: { sequence: "integer", ...write },
  PutReply: { sequence: "integer", view: "integer" },
  Get: { sequence: "integer", key: "bytes" },
  GetReply: { sequence: "integer", view: "integer", found: "flag", value: "bytes" },
  NotPrimary: { sequence: "integer" },
  Forward: { view: "integer", client: "integer", sequence: "integer", ...write, version: "integer" },
  Forwarded: { view: "integer", client: "integer", sequence: "integer" },
  Transfer: {
    view: "integer",
    rows: {
      list: [
        ["key", "bytes"],
        ["value", "bytes"],
        ["removed", "flag"],
        ["version", "integer"],
      ],
    },
    clients: {
      list: [
        ["client", "integer"],
        ["sequence", "integer"],
      ],
    },
  },
  Transferred: { view: "integer" },
});
