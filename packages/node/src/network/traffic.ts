/** Counts the traffic between a node and the network since its thread began. */
import type { Majority } from "@synod/protocol/internal";
import type { RefusalReason } from "@synod/transports/network";
import type { ClockReport } from "./clock-comparison.ts";

/** The reason why a connection failed: either end refused it, or there was an error of the socket or of TLS. */
export type RefusedBecause = RefusalReason | "failed";

/** The reason why a client's request was not carried out. */
export type Denial = "Overloaded" | "Redirect" | "NoQuorum";

/** The kinds of messages that clients send. */
export type Ask = "Request" | "Read" | "StaleRead" | "Publish" | "Follow" | "Reconfigure" | "Transfer";

export interface NetworkReport {
  /** The numbers of the connected nodes. */
  readonly connectedNodes: readonly number[];
  readonly majority?: Majority;
  /** Whether the port for clients of etcd serves everybody. */
  readonly admitsStrangers?: boolean;
  /** Other nodes that have applied different commands. */
  readonly differentNodes: readonly number[];
  readonly clock?: ClockReport;
  readonly clients: number;
  /** Bytes that were sent and that the other ends have not taken yet. */
  readonly queuedBytes: number;
  readonly sentBytes: number;
  readonly receivedBytes: number;
  /** The bytes on the present connection to each node. */
  readonly byNode?: Readonly<
    Record<number, { readonly sentBytes: number; readonly receivedBytes: number } | undefined>
  >;
  /** Frames that were dropped because there was no connection, or too many bytes waited on it. */
  readonly droppedFrames: number;
  readonly refused: Readonly<Record<RefusedBecause, number>>;
  /** How many messages of each kind clients have sent. */
  readonly asked: Readonly<Record<Ask, number>>;
  readonly denied: Readonly<Record<Denial, number>>;
}

export type Traffic = Pick<NetworkReport, "refused" | "asked" | "denied">;

export class TrafficCounters implements Traffic {
  readonly refused = { busy: 0, version: 0, malformed: 0, identity: 0, mismatch: 0, elsewhere: 0, failed: 0 };
  readonly asked = { Request: 0, Read: 0, StaleRead: 0, Publish: 0, Follow: 0, Reconfigure: 0, Transfer: 0 };
  readonly denied = { Overloaded: 0, Redirect: 0, NoQuorum: 0 };

  countReceived(kind: string): void {
    if (kind in this.asked) this.asked[kind as Ask] += 1;
  }

  countSent(kind: string): void {
    if (kind in this.denied) this.denied[kind as Denial] += 1;
  }
}
