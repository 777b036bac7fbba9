/** Suggests the name that a person probably meant. */

/**
 * The name that differs from `typed` in the fewest letters; undefined when all differ too much. Letter case, dashes and
 * underscores are ignored.
 */
export function nearest(typed: string, names: readonly string[], mostChanges = 3): string | undefined {
  const changes = names.map((name) => ({ name, count: changesBetween(plain(typed), plain(name)) }));
  const best = changes.toSorted((one, other) => one.count - other.count)[0];
  return best !== undefined && best.count <= Math.min(mostChanges, best.name.length / 2) ? best.name : undefined;
}

function plain(name: string): string {
  return name.toLowerCase().replaceAll(/[-_\s]/g, "");
}

/** How many letters must be added, removed, replaced or swapped with the next one. */
function changesBetween(one: string, other: string): number {
  // Row i and column j contain the result for the first i letters of `one` and the first j letters of `other`.
  const rows = [Array.from({ length: other.length + 1 }, (_, column) => column)];
  const at = (row: number, column: number): number => rows[row]?.[column] ?? Infinity;
  for (let row = 1; row <= one.length; row++) {
    rows.push([row]);
    for (let column = 1; column <= other.length; column++) {
      const isSame = one[row - 1] === other[column - 1];
      const isSwapped = one[row - 1] === other[column - 2] && one[row - 2] === other[column - 1];
      rows[row]?.push(
        Math.min(
          at(row - 1, column) + 1,
          at(row, column - 1) + 1,
          at(row - 1, column - 1) + (isSame ? 0 : 1),
          isSwapped ? at(row - 2, column - 2) + 1 : Infinity,
        ),
      );
    }
  }
  return at(one.length, other.length);
}
