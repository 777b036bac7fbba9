/** Suggests the name that a person probably meant. */
import distance from "damerau-levenshtein";

/**
 * The name that differs from `typed` in the fewest letters; undefined when all differ too much. Letter case, dashes and
 * underscores are ignored.
 */
export function nearest(typed: string, names: readonly string[], mostChanges = 3): string | undefined {
  const changes = names.map((name) => ({ name, count: distance(plain(typed), plain(name)).steps }));
  const best = changes.toSorted((one, other) => one.count - other.count)[0];
  return best !== undefined && best.count <= Math.min(mostChanges, best.name.length / 2) ? best.name : undefined;
}

function plain(name: string): string {
  return name.toLowerCase().replaceAll(/[-_\s]/g, "");
}
