/**
 * Places the labels of messages so that they cover no card, message or other label. Labels that differ from their
 * neighbours are placed first, in case there is not enough room for all.
 */
import type { TracedMessage } from "@synod/stage";
import { along, wayOf, type Layout, type Place } from "./picture-layout.ts";
import { labelOf } from "./words.ts";

export interface Label extends Place {
  readonly text: string;
  /** The index of its message. */
  readonly index: number;
}

interface Box {
  readonly left: number;
  readonly right: number;
  readonly top: number;
  readonly bottom: number;
}

/** The size of the text and the height of a line, in root font sizes. */
const size = 0.8;
const line = 1.05;
/** The distance of a label above or below its message. */
const apart = 1.15;
/** The positions on a message's path where its label may be. */
const parts = [0.5, 0.42, 0.58, 0.34, 0.66, 0.26, 0.74];

export function labelsOf(
  messages: readonly (readonly [index: number, message: TracedMessage])[],
  dots: readonly Place[],
  layout: Layout,
): readonly Label[] {
  const { em } = layout;
  const groups = new Map<string, { readonly text: string; readonly group: [number, TracedMessage][] }>();
  for (const [index, message] of messages) {
    if (message.lost !== undefined && message.lost !== "held") continue;
    const text = labelOf(message);
    const key = `${message.at} ${message.from} ${text}`;
    const same = groups.get(key) ?? { text, group: [] };
    same.group.push([index, message]);
    groups.set(key, same);
  }
  const all = [...groups.values()];
  const alike = (text: string): number => all.filter((each) => each.text === text).length;
  const taken: Box[] = [...layout.obstacles, ...dots.map((dot) => areaOf(dot, em))];
  const labels: Label[] = [];
  for (const { group, text } of all.toSorted((one, other) => alike(one.text) - alike(other.text))) {
    const found = findPlace(group, text, layout, taken);
    if (found === undefined) continue;
    taken.push(boxOf(found, text, em));
    labels.push(found);
  }
  return labels;
}

function findPlace(
  group: readonly (readonly [number, TracedMessage])[],
  text: string,
  layout: Layout,
  taken: readonly Box[],
): Label | undefined {
  const middle = (group.length - 1) / 2;
  const fromMiddle = [...group.entries()].toSorted(
    ([one], [other]) => Math.abs(one - middle) - Math.abs(other - middle),
  );
  for (const [, [index, { from, to }]] of fromMiddle) {
    const way = wayOf(layout, from, to);
    if (way === undefined) continue;
    for (const part of parts) {
      const { x, y } = along(way, part);
      for (const side of [-1, 1]) {
        const place = { x, y: y + side * apart * layout.em, text, index };
        const box = boxOf(place, text, layout.em);
        const isInside = box.left >= 0 && box.right <= layout.width && box.top >= 0;
        if (isInside && !taken.some((each) => overlap(each, box))) return place;
      }
    }
  }
  return undefined;
}

function boxOf({ x, y }: Place, text: string, em: number): Box {
  const half = widthOf(text, em) / 2 + 0.15 * em;
  return { left: x - half, right: x + half, top: y - (line * em) / 2, bottom: y + (line * em) / 2 };
}

const pen = document.createElement("canvas").getContext("2d");

function widthOf(text: string, em: number): number {
  if (pen === null) return text.length * 0.5 * em;
  pen.font = `600 ${size * em}px ${getComputedStyle(document.documentElement).fontFamily}`;
  return pen.measureText(text).width;
}

/** The area of a message at rest. */
function areaOf({ x, y }: Place, em: number): Box {
  const half = 0.5 * em;
  return { left: x - half, right: x + half, top: y - half, bottom: y + half };
}

function overlap(one: Box, other: Box): boolean {
  return one.left < other.right && other.left < one.right && one.top < other.bottom && other.top < one.bottom;
}
