/** Places the messages of the picture, so that none covers another while time stands still. */
import type { TracedMessage } from "@synod/stage";
import { along, wayOf, type Layout, type Place, type Way } from "./picture-layout.ts";
import { landsAt } from "./state.ts";

export interface Dot extends Place {
  /** How far it is from the place that it would have alone. */
  readonly shift: Place;
}

/** In pixels. The button of a message reaches 17 pixels from its middle, so it leaves the next one's middle free. */
const apart = 20;

/** Steps forwards and backwards, the short ones first. */
const stepsUpTo = (most: number): readonly number[] =>
  Array.from({ length: 2 * most + 1 }, (_, index) => Math.ceil(index / 2) * (index % 2 === 0 ? -1 : 1));

/** The places of the messages at a time, by their indexes. */
export function dotsOf(
  messages: readonly (readonly [index: number, message: TracedMessage])[],
  time: number,
  layout: Layout,
): ReadonlyMap<number, Dot> {
  const dots = new Map<number, Dot>();
  for (const [index, message] of messages) {
    const way = wayOf(layout, message.from, message.to);
    if (way === undefined) continue;
    const part = placeOn(message, partAt(message, time));
    const alone = along(way, part);
    const taken = [...dots.values()];
    const isFree = ({ x, y }: Place): boolean =>
      taken.every((dot) => Math.abs(dot.x - x) >= apart || Math.abs(dot.y - y) >= apart);
    const { x, y } = placesNear(way, part).find(isFree) ?? alone;
    dots.set(index, { x, y, shift: { x: x - alone.x, y: y - alone.y } });
  }
  return dots;
}

/** The places on the path first, then those beside it. */
function placesNear(way: Way, part: number): readonly Place[] {
  const parts = stepsUpTo(8).map((step) => part + step * 0.04);
  const onPath = parts.filter((each) => each === part || (each > 0.15 && each < 0.85)).map((each) => along(way, each));
  return stepsUpTo(6).flatMap((step) => onPath.map(({ x, y }) => ({ x, y: y + step * apart })));
}

/** The part of its time under way that a message has spent. */
export function partAt(message: TracedMessage, time: number): number {
  return (time - message.at) / Math.max(landsAt(message) - message.at, 0.001);
}

/** How far a message is on its path. A held message waits near its sender, and a lost one never arrives. */
export function placeOn({ lost }: TracedMessage, part: number): number {
  if (lost === "held") return 0.3;
  return Math.min(1, part) * (lost === undefined || lost === "down" ? 1 : 0.6);
}
