/** A simulated machine with a peer, as data that is never changed in place. Machines are numbered from 1. */
import type { Founder, NodeView, PeerRecord, PeerRole, PeerState } from "@synod/protocol/internal";

/** The data folder of a node. */
export interface Disk {
  readonly cluster: string;
  readonly node: number;
  readonly view: NodeView;
  /** A damaged disk is noticed when its node starts, and an outdated one when its node meets another node. */
  readonly condition: "whole" | "damaged" | "outdated";
}

export interface Folder {
  readonly record: PeerRecord;
  readonly disk?: Disk | undefined;
  /** Whether it was put back from a copy, and has got no node since. */
  readonly isCopy?: true;
}

export interface Process {
  /** The fields of its role. */
  readonly memory: Readonly<Partial<PeerRole>>;
  readonly node: "stopped" | "running" | "lost";
}

export interface Machine {
  readonly name: string;
  /** The machines to which its list leads. It wants as many members. */
  readonly list: readonly number[];
  /** The number of records that it has had before the present one. */
  readonly records: number;
  readonly folder: Folder;
  readonly copy?: Folder | undefined;
  /** Undefined while it is down. */
  readonly process?: Process | undefined;
}

export interface Answer extends PeerState {
  /** The names in the peer's list, reachable or not. Only the checkers read them. */
  readonly trueList: readonly string[];
}

export const nameOf = (machine: number): string => `p${machine}`;

export const clusterOf = (founders: readonly Founder[]): string => founders.map(({ token }) => token).join("+");

/** The cluster of which a folder has a record or data. */
export function clusterIn({ record, disk }: Folder): string | undefined {
  return record.founders === undefined ? disk?.cluster : clusterOf(record.founders);
}

/** The disk of its node, if the machine could run that node with all its promises. */
export function keptDisk({ folder: { record, disk } }: Machine): Disk | undefined {
  return record.node !== undefined && disk?.condition === "whole" ? disk : undefined;
}

export function runningDisk({ folder, process }: Machine): Disk | undefined {
  return process?.node === "running" ? folder.disk : undefined;
}
