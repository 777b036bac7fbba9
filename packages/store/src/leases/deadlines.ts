/**
 * A key's deadline is stored in place of the id of a lease. So it is replaced, deleted, saved and copied with the key, and to a
 * client of etcd it looks like a lease that cannot be renewed. A lease that was granted with such an id stays a lease.
 *
 *     id    0x3fffff: 24 bits | the deadline in the log's time, in tenths of a second since 1970: 40 bits
 */

const mark = 0x3fffffn;
const timeBits = 40n;
const unitMs = 100;

export function isDeadline(id: bigint): boolean {
  return id >> timeBits === mark;
}

export function deadlineId(atMs: number): bigint {
  return (mark << timeBits) | BigInt(Math.min(Math.ceil(atMs / unitMs), 2 ** 40 - 1));
}

export function deadlineMs(id: bigint): number {
  return unitMs * Number(BigInt.asUintN(Number(timeBits), id));
}
