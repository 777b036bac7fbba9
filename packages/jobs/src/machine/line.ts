/**
 * Ids in the order of their arrival, as plain data. Each operation takes constant time on average. That is not so for `shift` of an
 * array, or for the first entry of a map from which many were deleted.
 */

export interface Line {
  /** The position of the first id; equal to `end` if there is none. */
  first: number;
  end: number;
  /** The ids by position. Removed ids leave gaps. */
  readonly ids: Map<number, string>;
}

export function newLine(): Line {
  return { first: 0, end: 0, ids: new Map() };
}

/** Returns the position of the id. */
export function append(line: Line, id: string): number {
  line.ids.set(line.end, id);
  return line.end++;
}

/** Returns the position of the id. */
export function prepend(line: Line, id: string): number {
  line.ids.set(--line.first, id);
  return line.first;
}

export function removeAt(line: Line, position: number): void {
  const { ids, end } = line;
  let { first } = line;
  ids.delete(position);
  while (first < end && !ids.has(first)) first += 1;
  line.first = first;
}
