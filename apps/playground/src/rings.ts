/**
 * The outline around the acceptors of a quorum. If an acceptor between them does not belong to it, the outline leaves
 * it out on one side: for quorums of phase 1 on the side of the proposers, and for those of phase 2 on the side of the
 * learners.
 */
import type { Layout, Place } from "./picture-layout.ts";

/** @param level the distance from the cards, so that two outlines around the same acceptors can be distinguished */
export function ringOf(layout: Layout, members: readonly string[], side: -1 | 1, level: number): string | undefined {
  const { places, card, em, isNarrow } = layout;
  // Coordinates in terms of the flow, whatever its direction: `x` along it, `y` across it.
  const turn = ({ x, y }: Place): Place => (isNarrow ? { x: y, y: x } : { x, y });
  const acceptors = [...places]
    .filter(([who]) => who.startsWith("acceptor"))
    .map(([who, at]) => [who, turn(at)] as const);
  const [along, across] = isNarrow ? [card.height / 2, card.width / 2] : [card.width / 2, card.height / 2];
  const room = (0.42 + 0.36 * level) * em;
  // The badge of an acceptor is below its card.
  const hanging = isNarrow ? 0 : 0.45 * em;
  const runs: { readonly from: number; readonly to: number }[] = [];
  let isOpen = false;
  for (const [who, { y }] of acceptors) {
    const isMember = members.includes(who);
    const run = { from: y - across - room, to: y + across + room + hanging };
    const last = runs.at(-1);
    if (isMember && isOpen && last !== undefined) runs.splice(-1, 1, { from: last.from, to: run.to });
    else if (isMember) runs.push(run);
    isOpen = isMember;
  }
  const [first] = runs;
  const middle = acceptors[0]?.[1].x;
  if (first === undefined || middle === undefined) return undefined;
  const passage = runs.length > 1 ? 0.75 * em : 0;
  const outer = middle + side * (along + room + passage);
  const inner = middle + side * (along + 0.25 * em);
  const far = middle - side * (along + room);
  const corners: Place[] = [{ x: outer, y: first.from }];
  for (const [index, { from, to }] of runs.entries()) {
    if (index > 0) corners.push({ x: inner, y: runs[index - 1]?.to ?? from }, { x: inner, y: from });
    corners.push({ x: far, y: from }, { x: far, y: to });
  }
  corners.push({ x: outer, y: runs.at(-1)?.to ?? first.to });
  return rounded(corners.map(turn), 0.8 * em);
}

/** A closed line through corners. Each corner is as round as the lengths of its sides allow. */
function rounded(corners: readonly Place[], radius: number): string {
  const parts = corners.map((corner, index) => {
    const before = corners.at(index - 1) ?? corner;
    const after = corners[(index + 1) % corners.length] ?? corner;
    const start = towards(corner, before, radius);
    const end = towards(corner, after, radius);
    return `${index === 0 ? "M" : "L"}${start.x} ${start.y}Q${corner.x} ${corner.y} ${end.x} ${end.y}`;
  });
  return `${parts.join("")}Z`;
}

function towards(from: Place, to: Place, distance: number): Place {
  const length = Math.hypot(to.x - from.x, to.y - from.y) || 1;
  const part = Math.min(distance, length / 2) / length;
  return { x: from.x + (to.x - from.x) * part, y: from.y + (to.y - from.y) * part };
}
