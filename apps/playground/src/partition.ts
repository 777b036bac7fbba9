/** Groups of nodes that cannot reach each other, as bands in the picture. */
import type { Layout } from "./picture-layout.ts";

export interface Band {
  readonly x: number;
  readonly y: number;
  readonly width: number;
  readonly height: number;
}

/**
 * The groups in which every node reaches the others, directly or through other nodes. If there is one group, no node is
 * cut off.
 */
export function groupsOf(nodes: readonly number[], cutLinks: readonly string[]): readonly (readonly number[])[] {
  const left = new Set(nodes);
  const groups: number[][] = [];
  for (const node of nodes) {
    if (!left.delete(node)) continue;
    const group = [node];
    for (const member of group) {
      for (const other of [...left]) {
        if (cutLinks.includes(`${Math.min(member, other)}-${Math.max(member, other)}`)) continue;
        left.delete(other);
        group.push(other);
      }
    }
    groups.push(group.sort((one, other) => one - other));
  }
  return groups;
}

export function nodesOf(cast: readonly string[]): readonly number[] {
  const names = cast.filter((who) => !who.startsWith("client"));
  return [...new Set(names.map((who) => Number(who.split(" ")[1])))].sort((one, other) => one - other);
}

/**
 * A band around each group; none if there is only one group. If other nodes lie between the nodes of a group, its band
 * would look like several groups. So such a group has no band, unless this is true for all groups.
 */
export function bandsOf(layout: Layout, nodes: readonly number[], cutLinks: readonly string[]): readonly Band[] {
  const groups = groupsOf(nodes, cutLinks);
  if (groups.length < 2) return [];
  const groupOf = (node: number): number => groups.findIndex((group) => group.includes(node));
  const runs: { first: number; last: number }[] = [];
  for (const [index, node] of nodes.entries()) {
    const run = runs.at(-1);
    const before = nodes[index - 1];
    if (run !== undefined && before !== undefined && groupOf(before) === groupOf(node)) run.last = index;
    else runs.push({ first: index, last: index });
  }
  const isWhole = ({ first, last }: (typeof runs)[number]): boolean =>
    last - first + 1 === groups[groupOf(nodes[first] ?? 0)]?.length;
  const { stride, isNarrow, head, em, width, height, bandFrom } = layout;
  const gap = 0.3 * em;
  return (runs.some(isWhole) ? runs.filter(isWhole) : runs).map(({ first, last }) => {
    const from = first * stride.across + gap;
    const length = (last - first + 1) * stride.across - 2 * gap;
    return isNarrow
      ? { x: from, y: bandFrom, width: length, height: height - bandFrom }
      : { x: bandFrom, y: head + from, width: width - bandFrom, height: length };
  });
}
